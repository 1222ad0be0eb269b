using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class SnapshotExpiryTests
{
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    public async Task Snapshots_expire_only_by_a_confirmed_time(bool isConfirmed, int left)
    {
        var driver = new TableDriver(new MemoryObjectStore());
        for (var number = 0; number < 3; number++) await driver.WriteAsync($$"""{"n":{{number}}}""");
        using var table = await TableWriter.OpenAsync(driver.Site, driver.Url!, new JumpedClock(isConfirmed), default);

        Assert.Equal(isConfirmed, table.HasExpiredSnapshots(driver.Retention));
        await table.PrepareAsync(driver.Retention, default);

        Assert.Equal(left, table.Metadata.ManifestLists.Length);
    }

    private sealed class JumpedClock(bool isConfirmed) : TimeProvider, IUpkeepClock
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddYears(1);

        public UpkeepTime GetUpkeepTime() =>
            new(GetUtcNow().ToUnixTimeMilliseconds(), (isConfirmed ? GetUtcNow() : base.GetUtcNow()).ToUnixTimeMilliseconds(), 0);
    }
}
