using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Event;

namespace ActorBroker.Partitions.Tiering;

/// <summary>A replica's local log together with its remote tier, if it has one. Keeps the <see cref="RemoteRoot"/> on disk.</summary>
/// <remarks>Owner: the partition's actor. <see cref="Root"/> may be read from any thread.</remarks>
internal sealed class TieredLog
{
    public const string FileName = "remote.checkpoint";

    private readonly PartitionLog _log;
    private readonly PartitionContext _identity;
    private readonly ILoggingAdapter _logger;
    private volatile RemoteRoot? _root;
    private RemoteRequests? _requests;

    /// <exception cref="LogCorruptException">The root is damaged. Without it the remote records would silently disappear.</exception>
    public TieredLog(PartitionLog log, PartitionContext identity, ILoggingAdapter logger)
    {
        (_log, _identity, _logger) = (log, identity, logger);
        if (identity.Storage.Files.FileExists(FilePath) && (Encoded = identity.Storage.Files.ReadAll(FilePath)) is not null)
        {
            _root = RemoteRoot.Decode(Encoded) ?? throw new LogCorruptException(FilePath, 0, "the state of the remote tier is damaged");
            identity.Metrics.RemoteBytes = _root.Summary.Bytes;
        }
    }

    /// <summary>The latest root, committed or not: both list only committed records. Null if the log was never tiered.</summary>
    public RemoteRoot? Root => _root;

    public byte[]? Encoded { get; private set; }

    public RemoteRoot? Active => _root is { IsOff: false } root ? root : null;

    /// <summary>The log start that clients see.</summary>
    public Offset Start => _root?.StartWith(_log.Offsets.Start) ?? _log.Offsets.Start;

    /// <summary>The first offset that is read from the local log.</summary>
    public Offset LocalStart => Active is { } root
        ? Offset.Max(_log.Offsets.Start, new Offset(Math.Max(root.Start, root.Floor)))
        : _log.Offsets.Start;

    public RemoteObjects Objects =>
        field ??= new(_identity.Storage.Bucket.Store, _identity.Storage.Bucket.Cache, _identity.TopicId, _identity.Name.Partition);

    public RemoteRequests Requests => _requests ??= new RemoteRequests(this, Objects, Lost, _log, _identity, _logger);

    public LostObjects Lost => field ??= new(_identity.Storage.Clock);

    public bool IsReading => _requests is { IsIdle: false };

    private string FilePath => Path.Combine(_log.Folder, FileName);

    public bool IsRemote(Offset offset) => _root is not null && offset < LocalStart && offset >= Start;

    /// <summary>Durable when it returns.</summary>
    public void Store(RemoteRoot root)
    {
        var encoded = root.Encode();
        _identity.Storage.Files.Replace(FilePath, encoded);
        (_root, Encoded) = (root, encoded);
        _identity.Metrics.RemoteBytes = root.Summary.Bytes;
    }

    /// <summary>Stores a leader's root. This must precede its Raft message, whose entries commit that root.</summary>
    /// <returns>False if the root is damaged, and the message must be dropped.</returns>
    public bool TryAccept(ReplicaEnvelope received, int epoch)
    {
        if (received.RemoteRoot is not { } bytes || received.Message.Epoch < epoch || bytes.AsSpan().SequenceEqual(Encoded))
        {
            return true;
        }

        var root = RemoteRoot.Decode(bytes);
        if (root is not null && (_root is null || root.IsAfter(_root)))
        {
            Store(root);
        }

        return root is not null;
    }

    /// <summary>A replica that restarts at the local start cannot rebuild the earlier producers from batches.</summary>
    public byte[]? ProducersFor(RaftMessage message) => _root is not null && message is InstallRequest install
        ? _log.ProducersBefore(new Offset(install.StartOffset - install.ControlsBefore))
        : null;

    /// <summary>Whatever a peer's local start is, records that are not uploaded stay.</summary>
    public Offset LimitDeletion(Offset before) => Active is { Manifest.Length: > 0 } root ? Offset.Min(before, root.End) : before;

    public void Stop() => _requests?.Dispose();
}
