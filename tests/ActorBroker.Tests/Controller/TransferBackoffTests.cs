using ActorBroker.Controller.Leaders;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

public sealed class TransferBackoffTests
{
    [Fact]
    public void Failed_transfers_back_off_to_one_a_minute_until_the_epoch_changes()
    {
        var backoff = new TransferBackoff();

        Assert.Equal([0, 2, 6, 14, 30, 62, 122, 182], Attempts(epoch: 1, start: 0, seconds: 183));
        Assert.Equal([184, 186], Attempts(epoch: 3, start: 183, seconds: 5));

        int[] Attempts(int epoch, int start, int seconds) => [.. Enumerable.Range(start, seconds)
            .Where(second => backoff.TryAttempt(new TopicPartition("t", 0), new LeaderEpoch(epoch), TimeSpan.FromSeconds(second)))];
    }
}
