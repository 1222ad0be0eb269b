using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>How one process runs a <see cref="Topology"/>.</summary>
public sealed record StreamOptions
{
    /// <summary>Time between commits. With exactly-once, results become visible at the commit.</summary>
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>A unique, stable name of this instance. A newer instance with the same name ends this one with
    /// <see cref="Client.ProducerFencedException"/>.</summary>
    public string? InstanceId { get; init; }

    /// <summary>The transaction timeout. It must exceed the time to process one record and commit.</summary>
    public TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Maximum time for an operator to process one record; at most five seconds during shutdown. Exceeding it ends the run with
    /// <see cref="StreamException"/>.</summary>
    public TimeSpan OperatorTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>This instance's own directory for RocksDB state; a restart then restores only the changes. Null keeps state in
    /// memory.</summary>
    public string? StateFolder { get; init; }

    /// <summary>Cache shared by the stores in <see cref="StateFolder"/>. An entry takes about 100 bytes plus its key and value.</summary>
    public long StateCacheBytes { get; init; } = State.StateFolder.KeyCacheBytesDefault;

    /// <summary>Keeps standby copies of all other partitions' state, for fast failover.</summary>
    public bool IsStandby { get; init; }

    /// <summary>Enables interactive queries.</summary>
    public StreamStores? Stores { get; init; }

    /// <summary>Receives the topology's log. Default: the actor system's log.</summary>
    public ILogger? Logger { get; init; }

    /// <summary>Generates the member name of an instance without an <see cref="InstanceId"/>.</summary>
    internal Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>How often consumed records are deleted from repartition topics.</summary>
    internal TimeSpan SweepInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The clock for timeouts and intervals. Event time comes from the records.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(OperatorTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(CommitInterval, TimeSpan.Zero);
    }
}
