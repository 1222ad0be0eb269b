using System.Globalization;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>One of the parts into which the setting <c>tasks</c> divides a sink. Any other connector is a single task.</summary>
/// <remarks>Every worker computes the same placement from the description and its own group assignment.</remarks>
internal sealed record ConnectorTask(int Index, int Count)
{
    public const string Setting = "tasks";

    /// <summary>The partition count of the topic with the connectors' descriptions. The workers share its partitions as a consumer group,
    /// and each task is placed by one of them.</summary>
    public const int CountMax = 12;

    /// <summary>The distance between the partitions of consecutive tasks. It is coprime to <see cref="CountMax"/>, and large enough to
    /// reach another worker under range and round-robin assignment.</summary>
    private const int Stride = 5;

    public static readonly ConnectorTask Single = new(0, 1);

    /// <summary>The suffix of the task's transactional ID. It includes the task count, so that the tasks from before a change of the count
    /// can be fenced without harming the current ones.</summary>
    public string Suffix => Count == 1 ? "" : $".{Index}-of-{Count}";

    /// <summary>Reads the task count. An invalid setting counts as 1, so that one task starts and reports the error.</summary>
    public static int CountIn(IReadOnlyDictionary<string, string> values) =>
        int.TryParse(values.GetValueOrDefault(Setting), CultureInfo.InvariantCulture, out var count) && count is > 1 and <= CountMax
            ? count
            : 1;

    public static IEnumerable<ConnectorTask> All(int count) =>
        Enumerable.Range(0, count).Select(number => new ConnectorTask(number, count));

    public static IEnumerable<ConnectorTask> Of(ConnectorDescription connector) =>
        All(connector.Goal == ConnectorGoal.Delete ? 1 : CountIn(connector.Settings));

    /// <summary>The task runs on the worker that is assigned this partition of the descriptions topic.</summary>
    /// <param name="descriptionPartition">The partition that holds the connector's description.</param>
    public int Placement(int descriptionPartition) => (descriptionPartition + (Index * Stride)) % CountMax;

    /// <summary>The key of the task's status, as <see cref="ConnectorCatalog"/> reads it.</summary>
    public string NameIn(ConnectorDescription connector) => Index == 0 ? connector.Name : $"{connector.Name}.{Index}";

    /// <summary>Whether this task consumes the partition. The result does not depend on which other topics exist, so a partition moves to
    /// another task only when the task count changes.</summary>
    public bool Owns(TopicPartition partition) => (partition.Topic.Sum(letter => letter) + partition.Partition) % Count == Index;
}
