using ActorBroker.Log;

namespace ActorBroker.Partitions.Repair;

/// <summary>The error for a read of a damaged range.</summary>
internal static class DamagedReads
{
    /// <summary>While a repair is possible, readers get an error that makes them retry. Once the range is unrepairable, they get an error
    /// that they report to the application.</summary>
    public static FetchError ErrorFor(PartitionContext context, DamagedRange range) =>
        context.Storage.Damage.IsUnrepairable(context.TopicId, context.Name, range) ? FetchError.Damaged : FetchError.Overloaded;
}
