using ActorBroker.Log;
using ActorBroker.Log.Files;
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
    private readonly PartitionContext _context;
    private readonly ILoggingAdapter _logger;
    private volatile RemoteRoot? _root;
    private RemoteRequests? _requests;

    /// <param name="journaled">The journal's copy of the root, which may be older than the file.</param>
    /// <exception cref="LogCorruptException">Every copy of the root is damaged. The remote records would silently disappear.</exception>
    public TieredLog(PartitionLog log, PartitionContext context, ILoggingAdapter logger, byte[]? journaled)
    {
        (_log, _context, _logger) = (log, context, logger);
        var stored = context.Storage.Files.FileExists(FilePath) ? context.Storage.Files.ReadAll(FilePath) : null;
        if (stored is null && journaled is null)
        {
            return;
        }

        _root = new[] { stored, journaled }.Select(copy => RootFile.Decode(copy ?? [])).MaxBy(root => (root?.Epoch, root?.Sequence))
            ?? throw new LogCorruptException(FilePath, 0, "the state of the remote tier is damaged");
        (Encoded, context.Metrics.RemoteBytes) = (_root.Encode(), _root.Summary.Bytes);
        if (stored is null || (!stored.SequenceEqual(RootFile.Encode(Encoded)) && !stored.SequenceEqual(Encoded)))
        {
            logger.Warning("{0}: {1} was damaged, missing or out of date, and is written again", context.Name, FilePath);
            Store(_root);
        }
    }

    /// <summary>The latest root (the pointer to the manifest), committed or not: both list only committed records. Null if the log was
    /// never tiered.</summary>
    public RemoteRoot? Root => _root;

    public byte[]? Encoded { get; private set; }

    /// <summary>The root, unless tiering has been turned off.</summary>
    public RemoteRoot? Active => _root is { IsDisabled: false } root ? root : null;

    /// <summary>The log start that clients see.</summary>
    public Offset Start => _root?.StartWith(_log.Offsets.Start) ?? _log.Offsets.Start;

    /// <summary>The first offset that is read from the local log. After a restore or an unclean election, that log begins with placeholders
    /// for uploaded records.</summary>
    public Offset LocalStart => Active is { } root
        ? Offset.Max(_log.Offsets.Start, new Offset(Math.Max(root.Start, root.PlaceholdersEnd)))
        : _log.Offsets.Start;

    public RemoteObjects Objects =>
        field ??= new(_context.Storage.Bucket.Store, _context.Storage.Bucket.Cache, _context.TopicId, _context.Name.Partition);

    public RemoteRequests Requests => _requests ??= new RemoteRequests(this, Objects, Lost, _log, _context, _logger);

    public LostObjects Lost => field ??= new(_context.Storage.Clock);

    /// <summary>Only a leader keeps this up to date.</summary>
    public UndecodableObjects Undecodable { get; } = new();

    public bool IsReading => _requests is { IsIdle: false };

    private string FilePath => Path.Combine(_log.Folder, FileName);

    /// <summary>The root in the directory of a log that need not be open; null if there is no intact one.</summary>
    public static RemoteRoot? ReadRoot(ILogFiles files, string folder) =>
        Path.Combine(folder, FileName) is var path && files.FileExists(path) ? RootFile.Decode(files.ReadAll(path) ?? []) : null;

    /// <summary>The offsets that the current manifest of the log in that directory lists; null if it has none.</summary>
    public static (long Start, long End)? UploadedOffsetsIn(ILogFiles files, string folder) =>
        ReadRoot(files, folder) is { IsDisabled: false, Manifest.Length: > 0 } root
            ? (Math.Max(root.Start, root.Summary.Start), root.Summary.End)
            : null;

    public bool IsRemote(Offset offset) => _root is not null && offset < LocalStart && offset >= Start;

    /// <summary>Durable when it returns.</summary>
    public void Store(RemoteRoot root)
    {
        var encoded = root.Encode();
        _context.Storage.Files.Replace(FilePath, RootFile.Encode(encoded));
        if (root.Erasure.DeletedTo != (_root?.Erasure.DeletedTo ?? 0)) ForgetCached();
        (_root, Encoded) = (root, encoded);
        _context.Metrics.RemoteBytes = root.Summary.Bytes;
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

    /// <summary>Limits a deletion that follows a peer's local log start, so that it keeps the records that are not uploaded yet.</summary>
    public Offset LimitDeletion(Offset before) => Active is { Manifest.Length: > 0 } root ? Offset.Min(before, root.End) : before;

    /// <summary>Drops what the node has cached of the partition, which may include records that are erased by now.</summary>
    public void ForgetCached()
    {
        _context.Storage.Disposal.OnErasurePassEnded();
        var own = (_context.TopicId, _context.Name.Partition);
        _context.Storage.Bucket.Cache.Forget(name => RemoteObjects.PartitionOf(name) == own);
    }

    public void Stop() => _requests?.Dispose();
}
