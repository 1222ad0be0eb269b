using System.Globalization;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>One of the parts into which the setting <c>tasks</c> divides a sink. Any other connector is a single task.</summary>
/// <remarks>Every worker computes the same placement from the description and its own group assignment.</remarks>
internal sealed record ConnectorTask(int Number, int Count)
{
    /// <summary>Also the entry among a sink's offsets that holds the number of tasks that wrote them.</summary>
    public const string Setting = "tasks";

    /// <summary>The partitions of the descriptions topic, which the workers share.</summary>
    public const int CountMax = 12;

    /// <summary>Coprime to <see cref="CountMax"/>, and far enough to reach another worker under range and round-robin assignment.</summary>
    private const int Stride = 5;

    public static readonly ConnectorTask Only = new(0, 1);

    /// <summary>Includes the count, so that the tasks of another count can be fenced without harming the current ones.</summary>
    public string Suffix => Count == 1 ? "" : $".{Number}-of-{Count}";

    /// <summary>An invalid count gives one task, which reports it.</summary>
    public static int CountIn(IReadOnlyDictionary<string, string> values) =>
        int.TryParse(values.GetValueOrDefault(Setting), CultureInfo.InvariantCulture, out var count) && count is > 1 and <= CountMax
            ? count
            : 1;

    public static IEnumerable<ConnectorTask> All(int count) =>
        Enumerable.Range(0, count).Select(number => new ConnectorTask(number, count));

    public static IEnumerable<ConnectorTask> Of(ConnectorDescription connector) =>
        All(connector.Goal == ConnectorGoal.Delete ? 1 : CountIn(connector.Settings));

    /// <summary>The task runs on the worker that is assigned this partition of the descriptions topic.</summary>
    /// <param name="home">The partition that holds the connector's description.</param>
    public int Placement(int home) => (home + (Number * Stride)) % CountMax;

    /// <summary>The key of the task's status, as <see cref="ConnectorCatalog"/> reads it.</summary>
    public string NameIn(ConnectorDescription connector) => Number == 0 ? connector.Name : $"{connector.Name}.{Number}";

    /// <summary>Independent of which other topics exist, so a partition changes its task only with the count.</summary>
    public bool Owns(TopicPartition partition) => (partition.Topic.Sum(letter => letter) + partition.Partition) % Count == Number;
}
