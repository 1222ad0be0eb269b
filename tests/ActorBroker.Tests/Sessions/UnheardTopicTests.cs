using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using Akka.Actor;

namespace ActorBroker.Tests.Sessions;

/// <summary>A topic that this node does not know may still exist: only the metadata leader can rule that out. librdkafka treats UNKNOWN_TOPIC_OR_PARTITION as final, and fails its records for the topic.</summary>
public sealed class UnheardTopicTests : KafkaKit
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_that_is_there_is_not_unknown(bool mayCreate)
    {
        var answer = AskAsync(mayCreate);
        var asked = Controller.ExpectMsg<CreateTopic>();
        Assert.Equal(mayCreate, !asked.ValidateOnly);
        Controller.Reply(new ControllerRefused(asked.Id, ControllerError.TopicExists, "it is there"));
        Assert.Equal(ErrorCode.LeaderNotAvailable, await answer);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_of_which_nobody_can_say_whether_it_is_there_is_not_unknown(bool mayCreate)
    {
        Task<ErrorCode> answer;
        foreach (var error in new[] { ControllerError.NotAvailable, ControllerError.StorageFailed })
        {
            answer = AskAsync(mayCreate);
            Controller.Reply(new ControllerRefused(Controller.ExpectMsg<CreateTopic>().Id, error, "nobody can say"));
            Assert.Equal(ErrorCode.LeaderNotAvailable, await answer);
        }

        answer = AskAsync(mayCreate);
        Controller.ExpectMsg<CreateTopic>();
        await Controller.LastSender.Ask<ActorIdentity>(new Identify(0), TimeSpan.FromSeconds(30));    // the session has set its deadline
        Clock.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(ErrorCode.LeaderNotAvailable, await answer);
    }

    [Fact]
    public async Task One_that_could_be_created_is_unknown_and_so_is_one_that_could_not()
    {
        var answer = AskAsync(mayCreate: false);
        Controller.Reply(new TopicReady(Controller.ExpectMsg<CreateTopic>().Id, null!));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await answer);

        answer = AskAsync(mayCreate: false);
        Controller.Reply(new ControllerRefused(Controller.ExpectMsg<CreateTopic>().Id, ControllerError.InvalidPartitions, "too many"));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await answer);
    }

    private async Task<ErrorCode> AskAsync(bool mayCreate)
    {
        var answer = await AskAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "news" }], AllowAutoTopicCreation = mayCreate }, 9);
        return Error(answer.Topics[0].ErrorCode);
    }
}
