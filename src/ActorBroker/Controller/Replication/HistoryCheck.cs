using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Storage;
using Akka.Event;

namespace ActorBroker.Controller.Replication;

/// <summary>Notices that the cluster's metadata is older than this node's partitions: because it was restored from a copy, or because stale
/// nodes have outvoted this one.</summary>
/// <remarks>The mark is flushed only at the start and before the trash takes segments, and earlier releases do not update it. An older
/// mark is only less evidence.</remarks>
internal sealed class HistoryCheck(ControllerContext context)
{
    /// <summary>The file at the start: the mark, and a checksum of the boot ID.</summary>
    private readonly byte[] _stored = context.Node.Storage.Files.ReadAll(PathIn(context)) ?? [];

    private readonly byte[] _boot = BitConverter.GetBytes(Crc32C.Of(Encoding.UTF8.GetBytes(context.Node.Storage.Files.Boot ?? "")));

    public bool HasRebooted => _stored.Length > HistoryMark.Bytes && !_stored.EndsWith(_boot);

    public long ProducerIdsEnd => HistoryMark.Decode(_stored)?.ProducerIdsEnd ?? 0;

    /// <summary>Whether a metadata log with this end may be an older copy: the node has applied more, or has rebooted.</summary>
    public bool MayBeRestored(long logEnd) => HasRebooted || HistoryMark.Decode(_stored)?.Version > logEnd;

    /// <summary>Call it when the node has registered, and so has applied everything that was committed before its start.</summary>
    public void Verify(MetadataLog log)
    {
        var history = log.History;
        context.Node.Storage.Start ??= new NodeStart(
            context.Node.Storage.Clock.GetTimestamp(), HasRebooted, Math.Max(ProducerIdsEnd, log.State.ProducerIdsEnd))
        {
            Process = context.Settings.Process,
        };

        // A restored log can reuse the mark's epoch, but a process never leads in an epoch from before its start.
        if (HistoryMark.Decode(_stored) is { } mark && mark.ClusterId == history.End.ClusterId
            && (!history.Contains(mark) || (log.IsLeading && mark.Epoch >= log.Replica.Epoch)))
        {
            ReportLost(mark);
        }

        Record(log, flushes: true);    // or a power failure could take the evidence of its own reboot
    }

    public void ReportLost(HistoryMark mark) => context.Node.Storage.Disposal.Suspend(
        $"the cluster's metadata has gone back in time: it lacks changes that node {context.Id} had applied, up to offset "
        + $"{mark.Version} of epoch {mark.Epoch}. Topics, settings and ACLs may be missing or out of date");

    public void Record(MetadataLog log, bool flushes = false)
    {
        var history = context.Node.Published.History = log.History;
        var mark = context.Node.Published.Mark = history.End;
        try
        {
            using var file = context.Node.Storage.Files.Open(PathIn(context));
            file.Write([.. mark.Encode(), .. _boot], 0);
            if (flushes)
            {
                file.Flush();
                context.Node.Storage.Files.FlushFolder(context.Node.Storage.DataFolder);
            }
        }
        catch (LogIOException cause)
        {
            context.Log.Debug("{0} keeps its older content: {1}", DataFolder.MarkName, cause.Message);
        }
    }

    private static string PathIn(ControllerContext context) => Path.Combine(context.Node.Storage.DataFolder, DataFolder.MarkName);
}
