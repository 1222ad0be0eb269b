using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <summary>The rows of one committed version of an Iceberg table.</summary>
internal interface ITableContent : IDisposable
{
    /// <summary>The types of its columns, by record field.</summary>
    IReadOnlyDictionary<string, DataType> Types { get; }

    /// <param name="visit">Receives the record key, and the row as a JSON object by record field.</param>
    Task ScanAsync(Func<byte[]?, byte[], Task> visit, CancellationToken ct);
}
