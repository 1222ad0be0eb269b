using Akka.Streams;
using Akka.Streams.Supervision;

namespace ActorBroker.Streams;

/// <summary>How the stages read what Akka.Streams tells them about failures.</summary>
internal static class Supervision
{
    public static Decider Decider(this Attributes attributes) =>
        attributes.GetAttribute<ActorAttributes.SupervisionStrategy>(null)?.Decider ?? Deciders.StoppingDecider;

    /// <returns>Null if the next stage has cancelled because it needs no more elements.</returns>
    public static Exception? AsFailure(this Exception cancellation) =>
        cancellation is SubscriptionWithCancelException.NonFailureCancellation ? null : cancellation.Unwrapped();

    /// <summary>Some of Akka's stages fail with the whole exception of a task.</summary>
    public static Exception Unwrapped(this Exception failure) =>
        failure is AggregateException { InnerExceptions: [var only] } ? only.Unwrapped() : failure;
}
