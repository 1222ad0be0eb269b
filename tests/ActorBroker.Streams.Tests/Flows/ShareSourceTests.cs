using ActorBroker.Client;
using ActorBroker.Streams.Tests.Support;
using Akka.Streams.Dsl;

namespace ActorBroker.Streams.Tests.Flows;

public sealed class ShareSourceTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Fact]
    public async Task Records_downstream_can_be_accepted_after_the_source_ends_and_the_rest_are_released()
    {
        var name = await node.NewTopicAsync();
        await node.FillAsync(name, 10);
        var source = node.Client.ShareSource(new ShareConsumerOptions<string, string> { GroupId = name, Topics = [name] });

        var (control, taken) = source.Take(4).ToMaterialized(Sink.Seq<ShareRecord<string, string>>(), Keep.Both).Run(node.Materializer);
        (await StreamNode.WithTimeout(taken)).ToList().ForEach(record => record.Accept());
        await StreamNode.WithTimeout(control.Ended);
        Assert.Equal(6, (await node.Client.Admin.ShareGroupOffsetsAsync(name)).Values.Single().Lag);

        using var last = new SemaphoreSlim(0);
        var sink = Sink.ForEach<ShareRecord<string, string>>(record =>
        {
            record.Accept();
            _ = record.Record.Offset.Value == 9 ? last.Release() : 0;
        });
        (control, var done) = source.ToMaterialized(sink, Keep.Both).Run(node.Materializer);
        await StreamNode.WithTimeout(last.WaitAsync());
        await StreamNode.WithTimeout(Task.WhenAll(control.StopAsync(), done));
        Assert.Equal(0, (await node.Client.Admin.ShareGroupOffsetsAsync(name)).Values.Single().Lag);
    }
}
