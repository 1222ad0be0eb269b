using ActorBroker.Cli.Commands;
using ActorBroker.Client;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class CopyOutcomesTests
{
    public static TheoryData<Exception, string> Passing => new()
    {
        { new OperationCanceledException(), "interrupted; go on" },
        { new BrokerTimeoutException("Nothing came."), "nothing came: raise --timeout, or look at the broker's log; go on" },
        { new IOException("No space left on device"), "No space left on device: free some space, or fix the disk or its file permissions; go on" },
    };

    [Theory]
    [MemberData(nameof(Passing))]
    public async Task What_may_pass_ends_with_how_to_go_on(Exception failure, string expected) =>
        Assert.Equal(expected, (await Assert.ThrowsAsync<CliException>(() => Task.FromException<int>(failure).OrSay("go on"))).Message);

    [Fact]
    public async Task What_will_not_pass_is_told_as_it_is() =>
        await Assert.ThrowsAsync<TopicExistsException>(() => Task.FromException<int>(new TopicExistsException("there")).OrSay("go on"));
}
