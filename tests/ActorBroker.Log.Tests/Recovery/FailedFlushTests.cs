using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Recovery;

/// <summary>After a failed fsync, Linux still shows the lost bytes, and lets the next fsync succeed without writing them.</summary>
public sealed class FailedFlushTests
{
    private readonly LogFixture _fixture = new();

    [Theory]
    [InlineData("flush")]
    [InlineData("truncation")]
    [InlineData("recovery")]
    public void Records_that_recovery_keeps_after_a_failed_flush_survive_a_power_failure(string failing)
    {
        var log = _fixture.Written(3);
        log.Append(Hundred(3), Epoch(1));
        log.Append(Hundred(4), Epoch(1));
        _fixture.Disk.DropsPagesOfFailedFlush = true;
        _fixture.Disk.Fail(DiskOperation.Flush, SegmentFileName.Log);
        Assert.Throws<LogIOException>(failing switch
        {
            "flush" => log.Flush,
            "truncation" => () => log.TruncateTo(At(4)),
            _ => (Action)(() => _fixture.Open()),
        });
        log.Dispose();

        var recovered = _fixture.Open();
        var values = ValuesFrom(recovered, At(0));
        _fixture.Crash(CrashKind.LoseUnflushed);

        Assert.True(recovered.Recovery.HadFailedFlush);
        Assert.Equal(failing == "truncation" ? 4 : 5, values.Length);
        Assert.Equal(values, ValuesFrom(_fixture.Open(), At(0)));
    }
}
