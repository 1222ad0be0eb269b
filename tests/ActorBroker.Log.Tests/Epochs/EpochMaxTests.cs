using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Epochs;

public sealed class EpochMaxTests
{
    /// <summary>The owner knows only epoch 1, as after its state was restored from a copy. The epoch file lacks epoch 3 too.</summary>
    [Theory]
    [InlineData(1, false, 1)]
    [InlineData(1, true, 3)]
    [InlineData(2, false, 3)]
    public void An_epoch_above_the_owners_counts_as_damage_unless_it_is_confirmed(int batches, bool hasNote, int lastEpoch)
    {
        var fixture = new LogFixture { Settings = LogSettings.Default with { TracksWrittenEnd = hasNote } };
        using (var log = Open(epochMax: 3))
        {
            log.Append(Hundred(0), Epoch(1));
            for (var number = 1; number <= batches; number++) log.Append(Hundred(number), Epoch(3));
        }

        fixture.Crash(CrashKind.LoseNothing);

        using var reopened = Open(epochMax: 1);
        reopened.Damage.Verify(At(0), reopened.Offsets.End);
        Assert.Equal((Epoch(lastEpoch), lastEpoch == 1), (reopened.LastEpoch, reopened.Damage.Ranges.Count > 0));

        PartitionLog Open(int epochMax) =>
            PartitionLog.Open(fixture.Disk, Folder, fixture.Settings, fixture.Clock, new(HasKeptPower: true, epochMax));
    }
}
