using ActorBroker.Storage;

namespace ActorBroker.Tests.Storage;

public sealed class OpenFileLimitTests
{
    [Theory]
    [InlineData(128, 256, true)]
    [InlineData(999_999, 20_000, true)]
    [InlineData(256, 512, false)]
    public void A_process_limit_without_room_for_the_runtime_gives_a_warning(int filesMax, int allowed, bool warns) =>
        Assert.Equal(warns, OpenFileLimit.WarningFor(filesMax, allowed) is not null);
}
