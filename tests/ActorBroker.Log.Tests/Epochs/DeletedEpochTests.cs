using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Epochs;

public sealed class DeletedEpochTests
{
    [Theory]
    [InlineData(CrashKind.LoseNothing, true)]
    [InlineData(CrashKind.LoseUnflushed, true)]
    [InlineData(CrashKind.LoseUnflushed, false)]
    public void The_last_epoch_survives_the_deletion_of_all_records_and_a_crash(CrashKind crash, bool byRetention)
    {
        var fixture = new LogFixture();
        using (var log = fixture.Written(2))
        {
            log.Append(Hundred(2), Epoch(5));
            log.Offsets.Committed(At(3));
            fixture.Clock.Advance(TimeSpan.FromDays(1));
            if (byRetention) log.ApplyRetention(TimeSpan.FromHours(1), bytes: null, At(3));
            else log.DeleteBefore(At(3));
        }

        fixture.Crash(crash);

        using var reopened = fixture.Open();
        Assert.Equal((At(3), At(3), Epoch(5)), (reopened.Offsets.Start, reopened.Offsets.End, reopened.LastEpoch));
    }
}
