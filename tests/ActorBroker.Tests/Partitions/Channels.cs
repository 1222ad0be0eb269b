using System.Threading.Channels;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>Helpers for the channel of responses to one message.</summary>
internal static class Channels
{
    public static ChannelReader<object> Receive(ActorSystem system, IActorRef target, object message)
    {
        var channel = Channel.CreateUnbounded<object>();
        target.Tell(message, system.ActorOf(Props.Create(() => new Receiver(channel.Writer))));
        return channel.Reader;
    }

    /// <summary>The next response, which must arrive within 30 seconds.</summary>
    public static Task<object> NextAsync(this ChannelReader<object> responses) =>
        responses.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));

    private sealed class Receiver : ReceiveActor
    {
        public Receiver(ChannelWriter<object> writer) => ReceiveAny(message => writer.TryWrite(message));
    }
}
