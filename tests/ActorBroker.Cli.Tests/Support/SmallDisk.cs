using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>One node on a disk of 100 MiB. It gives up its trash below 5 MiB, and refuses producers below 2 MiB.</summary>
internal sealed class SmallDisk
{
    public const int RecordsPerMiB = 16;

    private readonly FailingFiles _files = new(isDurable: false) { DiskBytes = 100 * ByteSizes.MiB };

    public SmallDisk(params string[] settings) =>
        Cluster = new() { Options = new() { Files = _files, Set = ["broker.storage.free-check-interval=50ms", .. settings] } };

    public TrashCluster Cluster { get; }

    public long FreeMiB => FreeBytes / ByteSizes.MiB;

    private long FreeBytes => _files.MeasureDisk(Cluster.Node.DataFolder).Usable;

    /// <summary>Resizes a sparse file, which stands for another program's data.</summary>
    public void LeaveFree(int mebibytes)
    {
        using var file = File.OpenWrite(Path.Combine(Cluster.Node.DataFolder, "ballast"));
        file.SetLength(file.Length + FreeBytes - (mebibytes * ByteSizes.MiB));
    }

    /// <summary>Waits until the node has measured its free space this many more times.</summary>
    public Task AwaitChecksAsync(int count)
    {
        var end = _files.Measures + count;
        return Eventually.TrueAsync(() => _files.Measures >= end);
    }

    public async Task CreateAsync(string topic, int mebibytes, string setting = "segment.bytes=1048576")
    {
        await Cluster.SucceedAsync($"topics create {topic} --partitions 1 --config {setting}");
        var line = new string('x', ByteSizes.MiB / RecordsPerMiB);
        await Cluster.ProduceAsync($"{topic} --compression none", Enumerable.Repeat(line, mebibytes * RecordsPerMiB));
    }
}
