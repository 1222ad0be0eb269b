using System.Globalization;
using ActorBroker.Log.Files;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Recovery;

/// <summary>The note of a busy log is mapped into memory. Integration tier, because that needs Linux.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Trait(Tier.Name, Tier.Gate)]
public sealed class WrittenEndOnDiskTests : IDisposable
{
    private const int Appends = 1000;

    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void An_append_is_one_system_call()
    {
        using var log = Open(new DiskFiles());
        var before = WriteCalls();

        for (var i = 0; i < Appends; i++) log.Append(Hundred(i), Epoch(1));

        Assert.InRange(WriteCalls() - before, Appends, Appends * 11 / 10);    // a few notes a second are ordinary writes
    }

    [Theory]
    [InlineData(int.MaxValue)]
    [InlineData(1)]
    public void The_file_has_the_end_of_every_append_at_once(int openFilesMax)
    {
        using var log = Open(new DiskFiles(openMax: openFilesMax));
        using var reader = new WrittenEnd(new DiskFiles(), _folder, outside: null);

        for (var i = 0; i < Appends; i++)
        {
            log.Append(Hundred(i), Epoch(1));
            Assert.Equal(log.Offsets.End, reader.Read()!.Written.EndOffset);
        }
    }

    [Fact]
    public void A_crashed_log_leaves_no_mapping_and_its_cut_last_batch_is_noticed()
    {
        using (var log = Open(new DiskFiles()))
        {
            for (var i = 0; i < Appends; i++) log.Append(Hundred(i), Epoch(1));
            Assert.Contains(_folder, File.ReadAllText("/proc/self/maps"), StringComparison.Ordinal);
        }

        Assert.DoesNotContain(_folder, File.ReadAllText("/proc/self/maps"), StringComparison.Ordinal);
        using (var segment = File.OpenWrite(Directory.GetFiles(_folder, "*.log").Single())) segment.SetLength(segment.Length - 100);
        using var recovered = Open(new DiskFiles());

        Assert.Equal(At(Appends), recovered.Recovery.LostEnd);
    }

    private static long WriteCalls() => long.Parse(
        File.ReadLines("/proc/thread-self/io").First(line => line.StartsWith("syscw", StringComparison.Ordinal)).Split(' ')[1],
        CultureInfo.InvariantCulture);

    private PartitionLog Open(DiskFiles disk) => PartitionLog.Open(
        disk, _folder, LogSettings.Default with { TracksWrittenEnd = true }, TimeProvider.System, new RecoveryOptions(HasKeptPower: true));
}
