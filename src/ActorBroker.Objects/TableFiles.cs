using System.Text.RegularExpressions;

namespace ActorBroker.Objects;

/// <summary>The files of a topic's table, as a node serves them to <c>backup</c> and takes them from <c>restore</c>.</summary>
/// <remarks>Names are relative to the folder of the table's connector: <c>TABLE/data/FILE</c>, <c>TABLE/metadata/FILE</c>, or
/// <see cref="StoredTables.Restores"/>. Nothing is kept between requests, so each can go to any node.</remarks>
internal sealed partial class TableFiles(IObjectStore store, string connector)
{
    /// <summary>The most that one request reads or writes. By default, a node takes no request above 4 MiB.</summary>
    public const int PartBytes = 2 << 20;

    /// <summary>Together 1 GiB, which is the largest file that a table's writer reads.</summary>
    public const int PartsMax = 512;

    private string Folder => $"{StoredTables.Root}/{connector}";

    /// <summary>Whether an untrusted name is that of a table's file, and so cannot leave the folder.</summary>
    public static bool IsFileName(string name) => FileName().IsMatch(name);

    /// <returns>The name of the newest metadata file; null if there is no table.</returns>
    /// <exception cref="ObjectStoreException">There are files, but no readable metadata.</exception>
    public async Task<string?> FindMetadataAsync(CancellationToken ct)
    {
        if (await new StoredTables(store, connector).FindNewestAsync(ct).ConfigureAwait(false) is { } found)
        {
            return found.Versions[0][(Folder.Length + 1)..];
        }

        return await store.ListAsync(Folder, ct).AnyAsync(file => IsFileName(file.Name[(Folder.Length + 1)..]), ct).ConfigureAwait(false)
            ? throw ObjectStoreException.Damaged(store, Folder, "it has no readable metadata file")
            : null;
    }

    /// <returns>Null if the file does not exist.</returns>
    public async Task<long?> LengthOfAsync(string name, CancellationToken ct) =>
        (await store.StatAsync($"{Folder}/{name}", ct).ConfigureAwait(false))?.Length;

    /// <returns>Null if the file does not exist.</returns>
    public async Task<(long FileLength, ReadOnlyMemory<byte> Content)?> ReadAsync(
        string name, long position, int length, CancellationToken ct)
    {
        if (await LengthOfAsync(name, ct).ConfigureAwait(false) is not { } fileLength) return null;
        var content = new byte[Math.Clamp(fileLength - position, 0, length)];
        try
        {
            var count = content is [] ? 0 : await store.ReadAsync($"{Folder}/{name}", position, content, ct).ConfigureAwait(false);
            return (fileLength, content.AsMemory(0, count));
        }
        catch (ObjectStoreException deleted) when (deleted.Error == ObjectStoreError.NotFound)
        {
            return null;
        }
    }

    /// <summary>A store takes only whole objects, so each part is an object until the last one joins them. It can be repeated.</summary>
    public async Task WriteAsync(string name, int part, bool isLast, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        if (!isLast || part == 0)
        {
            await store.PutAsync(isLast ? $"{Folder}/{name}" : PartName(name, part), content, ct).ConfigureAwait(false);
            return;
        }

        string[] parts = [.. Enumerable.Range(0, part).Select(number => PartName(name, number))];
        try
        {
            await JoinAsync(name, parts, content, ct).ConfigureAwait(false);
        }
        catch (ObjectStoreException missing) when (missing.Error == ObjectStoreError.NotFound)
        {
            // An earlier attempt, whose response was lost, may have joined the parts and deleted them.
            if (await LengthOfAsync(name, ct).ConfigureAwait(false) is null) throw;
        }

        await store.DeleteAsync(parts, ct).ConfigureAwait(false);
    }

    [GeneratedRegex(@"^[0-9a-f]{32}/(data|metadata)/[0-9A-Za-z][0-9A-Za-z._-]{0,150}\z")]
    private static partial Regex FileName();

    /// <summary>The name begins like the file's, so the table's cleanup deletes a part that was left behind.</summary>
    private string PartName(string name, int part) => $"{Folder}/{name}.part-{part}";

    private async Task JoinAsync(string name, string[] parts, ReadOnlyMemory<byte> last, CancellationToken ct)
    {
        using var whole = new MemoryStream((parts.Length * PartBytes) + last.Length);
        foreach (var part in parts) whole.Write(await store.ReadAllAsync(part, PartBytes, ct).ConfigureAwait(false));
        whole.Write(last.Span);
        await store.PutAsync($"{Folder}/{name}", whole, ct).ConfigureAwait(false);
    }
}
