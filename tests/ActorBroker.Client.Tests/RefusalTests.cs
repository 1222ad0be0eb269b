using ActorBroker.Client.Tests.Consuming;

namespace ActorBroker.Client.Tests;

/// <summary>What cannot work says why.</summary>
public sealed class RefusalTests
{
    [Theory]
    [InlineData("orders,payments")]
    [InlineData("orders.*")]
    [InlineData("")]
    public async Task A_name_that_no_topic_can_have_is_not_waited_for(string name)
    {
        await using var store = await RecordStore.StartAsync();
        await using var consumer = store.Consumer(new() { GroupId = "g" });

        var reading = Assert.Throws<ArgumentException>(() => consumer.Subscribe("t", name));
        var processing = await Assert.ThrowsAsync<ArgumentException>(() => RecordStore.Outcome(
            store.Client.ProcessAsync<string, string>(new() { Topics = [name], Consumer = new() { GroupId = "g" } }, (_, _) => Task.CompletedTask)));

        Assert.StartsWith($"'{name}' names no topic", reading.Message, StringComparison.Ordinal);
        Assert.Equal(reading.Message, processing.Message);
    }
}
