using System.Text;
using ActorBroker.Objects;

namespace ActorBroker.Backup;

/// <summary>A part of a backup in an object store. A file's content is written to a temporary local file, and then uploaded
/// whole.</summary>
/// <param name="Key">The object's name; empty for the backup itself.</param>
internal sealed record BucketPath(BackupBucket Bucket, string Key) : BackupPath
{
    public override string Name => Key[(Key.LastIndexOf('/') + 1)..];

    public override BackupPath Parent => this with { Key = Key[..Math.Max(0, Key.LastIndexOf('/'))] };

    public override long? Length => Bucket.LengthOf(Key);

    public override bool IsFolder => Bucket.NamesUnder(Prefix).Any();

    public override bool CanAppend => false;

    private string Prefix => Key.Length == 0 ? "" : $"{Key}/";

    public override BackupPath[] Children() =>
        [.. Bucket.NamesUnder(Prefix).Select(name => name[Prefix.Length..].Split('/')[0]).Distinct().Select(Child)];

    public override Stream OpenRead() => Bucket.Store.OpenRead(Key, Length ?? throw ObjectStoreException.NotFound(Bucket.Store, Key));

    public override FileStream OpenWrite(long position)
    {
        Check.That(position == 0);
        var file = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, 0);
        File.Delete(file.Name);    // so that a killed process leaves no records behind
        return file;
    }

    public override Task CommitAsync(FileStream written) => Bucket.PutAsync(Key, written);

    public override string ReadText() => Encoding.UTF8.GetString(Bucket.ReadAll(Key));

    public override void Replace(byte[] content) => Bucket.Put(Key, content);

    /// <summary>Always throws. An upload is atomic, so an interruption cannot leave a partial batch, and an object that needs truncating is
    /// damaged.</summary>
    public override void Truncate(long length) =>
        throw new DamagedBackupException($"'{this}' is damaged at byte {length}: restore it from a copy, or back up to another prefix");

    public override void Delete() => Bucket.Delete(Length is null ? [.. Bucket.NamesUnder(Prefix)] : [Key]);

    public override IDisposable Lock() => Bucket.Lock(Key);

    public override string ToString() => $"{Bucket.Store.Location}/{Key}".TrimEnd('/');

    protected override BackupPath Child(string name) => this with { Key = Prefix + name };
}
