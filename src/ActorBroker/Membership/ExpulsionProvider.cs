using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>Puts <see cref="ExpulsionActor"/> in the place of Akka's split brain resolver, whose setting <c>stable-after</c> it takes.</summary>
/// <remarks>That resolver guards singletons, and in doubt ends all nodes: when it decides while a cut heals, or both ends of one broken line, which are two of three.
/// Here Raft can tell who is right, so most nodes must go on.</remarks>
internal sealed class ExpulsionProvider : IDowningProvider
{
    /// <summary>As Akka calls it.</summary>
    public ExpulsionProvider(ActorSystem system, Akka.Cluster.Cluster cluster)
    {
        DownRemovalMargin = system.Settings.Config.GetTimeSpan("akka.cluster.split-brain-resolver.stable-after");
        DowningActorProps = Props.Create<ExpulsionActor>(DownRemovalMargin).WithDispatcher(cluster.Settings.UseDispatcher);
    }

    /// <summary>After as long, a member that was expelled has ended itself.</summary>
    public TimeSpan DownRemovalMargin { get; }

    public Props DowningActorProps { get; }
}
