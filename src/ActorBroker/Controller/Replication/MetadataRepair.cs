using System.Buffers;
using Akka.Event;

namespace ActorBroker.Controller.Replication;

/// <summary>Asks the other nodes in turn for their metadata, until one has a copy that can replace this node's damaged one. It needs no
/// leader. The replica neither votes nor acknowledges meanwhile.</summary>
/// <remarks>Owner: <see cref="MetadataReplica"/>.</remarks>
/// <param name="damage">Names the file and the position, for the operator.</param>
/// <param name="found">Gets the rebuilt replica and the node that it came from.</param>
internal sealed class MetadataRepair(
    ControllerContext context, Guid clusterId, DamagedMetadata damaged, string damage, Action<MetadataCopy, int> found)
{
    private const int BytesMax = 1024 * ByteSizes.MiB;
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    /// <summary>The wait before a node whose copy was unusable is asked again. A copy is expensive to make, and a node's log does not grow
    /// while there is no leader.</summary>
    private static readonly TimeSpan RequestRetryDelay = TimeSpan.FromSeconds(10);

    private readonly ArrayBufferWriter<byte> _received = new();
    private readonly Dictionary<int, TimeSpan> _nextRequestAt = [];
    private (Guid Id, int Node, TimeSpan Deadline)? _transfer;
    private (int Node, int Epoch) _leader;
    private TimeSpan _nextReminder = context.Now + WarningInterval;

    /// <inheritdoc cref="DamagedMetadata.IntactPart"/>
    public MetadataCopy? IntactPart => damaged.IntactPart;

    /// <summary>A leader's copy always suffices, so a new leader is asked next.</summary>
    public void OnLeaderContact(int node, int epoch)
    {
        if (_leader != (node, epoch))
        {
            _leader = (node, epoch);
            _nextRequestAt[node] = TimeSpan.MinValue;
        }
    }

    public void OnTick()
    {
        if (context.Now >= _nextReminder)
        {
            _nextReminder = context.Now + WarningInterval;
            var obstacle = damaged.IsEndKnown
                ? "No reachable node has a copy that holds all the metadata that this node has acknowledged"
                : "The end of this log is lost, so only a metadata leader's copy is sure to hold all that this node has acknowledged";
            context.Log.Error(
                "{0}. {1}. Start the other nodes. "
                + "If they elect no metadata leader, see `actorbroker-node force-new-quorum --help` on a node with intact metadata",
                damage, obstacle);
        }

        if (context.Now < _transfer?.Deadline)
        {
            return;
        }

        _transfer = null;
        var nodes = context.Peers.OtherMembers.Select(address => context.Peers.At(address)!.Node.Value).ToArray();
        var due = Array.FindAll(nodes, node => context.Links.Find(node) is not null && NextRequestTimeOf(node) <= context.Now);
        if (due.Length > 0)
        {
            _received.ResetWrittenCount();
            Request(context.Settings.NewId(), due.MinBy(NextRequestTimeOf));
        }
    }

    public void OnPart(MetadataCopyPart part)
    {
        if (_transfer is not var (id, node, _) || part.Transfer != id || part.Position != _received.WrittenCount
            || part.Total > BytesMax || part.Part.Length == 0)
        {
            return;
        }

        _received.Write(part.Part);
        if (_received.WrittenCount < part.Total)
        {
            Request(id, node);
            return;
        }

        (_transfer, _nextRequestAt[node]) = (null, context.Now + RequestRetryDelay);
        if (MetadataCopy.TryRead(_received.WrittenSpan) is { } copy && damaged.RebuildFrom(copy) is { } rebuilt)
        {
            found(rebuilt, node);
        }
    }

    private TimeSpan NextRequestTimeOf(int node) => _nextRequestAt.GetValueOrDefault(node);

    private void Request(Guid id, int node)
    {
        (_transfer, _nextRequestAt[node]) = ((id, node, context.Now + ResponseTimeout), context.Now);
        context.Links.Find(node)?.Actor.Tell(new FetchMetadataCopy(clusterId, id, _received.WrittenCount), context.Self);
    }
}
