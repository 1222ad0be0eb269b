using Akka.Actor;

namespace ActorBroker.Coordination;

/// <summary>Collects the responses of all coordinators on a node to one request, sends the merged response and stops.</summary>
/// <typeparam name="TAnswer">The response of one coordinator.</typeparam>
internal sealed class GatheringActor<TAnswer> : ReceiveActor
    where TAnswer : class
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private readonly List<TAnswer> _answers = [];

    /// <param name="coordinators">The number of expected responses.</param>
    /// <param name="join">Merges the responses. Its second argument is whether all arrived.</param>
    public GatheringActor(IActorRef client, int coordinators, Func<IReadOnlyList<TAnswer>, bool, object> join)
    {
        SetReceiveTimeout(Timeout);
        Receive<TAnswer>(answer =>
        {
            _answers.Add(answer);
            if (_answers.Count == coordinators)
            {
                End(isWhole: true);
            }
        });
        Receive<ReceiveTimeout>(_ => End(isWhole: false));

        void End(bool isWhole)
        {
            client.Tell(join(_answers, isWhole));
            Context.Stop(Self);
        }
    }
}
