using ActorBroker.Controller;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>Delays a request for the offsets in a hidden topic until this node has the latest metadata. Another node may have shown the
/// client that the topic is undeleted, and "no offset" would then make it skip or repeat records.</summary>
internal sealed class UndeleteWait(Action respond) : IReplyTarget
{
    /// <summary>No operation uses it, so a late reply is ignored.</summary>
    private const int SubRequest = int.MaxValue;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    /// <summary>Calls <paramref name="respond"/> at once, unless one of the topics is hidden.</summary>
    public static void Then(PendingRequest request, IEnumerable<string> topics, Action respond)
    {
        var image = request.Node.Metadata.Current;
        if (topics.FirstOrDefault(name => image.HasHiddenTopic(name) && image.Topic(name) is null) is not { } hidden)
        {
            respond();
            return;
        }

        // Any reply of the controller waits until the local image is as new as the metadata leader's.
        request.Await(new UndeleteWait(respond), WaitMax);
        var probe = new ConfigureTopic(request.SubRequestId(SubRequest), hidden, [], IsWhole: false, ValidateOnly: true);
        request.Node.Metadata.Controller.Tell(probe, request.Session);
    }

    public void OnReply(IReply reply) => respond();

    public void OnTimeout() => respond();

    public void OnAbandoned()
    {
    }
}
