using ActorBroker.Log;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The replicated state of a partition's remote tier, called its root. Its size is constant, because it only points to the
/// manifest, which lists the segments.</summary>
/// <param name="Epoch">The epoch of the leader that proposed it. Roots are ordered by epoch and sequence.</param>
/// <param name="FirstEpoch">The epoch of the first root. Objects of earlier epochs belong to replicas that were lost altogether, and are
/// never garbage-collected.</param>
/// <param name="Start">The start of the whole log.</param>
/// <param name="PlaceholdersEnd">Below it the local log has only placeholders, after a restore or an unclean election.</param>
/// <param name="IsDisabled">Tiering was turned off, and the log is local again.</param>
/// <param name="HasGarbage">Objects with records may await deletion, so a new leader writes a manifest and sweeps: it lists the partition's
/// objects and deletes the orphans.</param>
internal sealed record RemoteRoot(
    int Epoch, long Sequence, int FirstEpoch, long Start, long PlaceholdersEnd, bool IsDisabled, bool HasGarbage, ManifestRef Manifest,
    RemoteSummary Summary)
{
    /// <summary>When to look for orphaned objects again. This field and the progress of compaction are optional, and end the
    /// encoding.</summary>
    public SweepPlan Sweep { get; init; }

    /// <summary>Optional too, and follows those.</summary>
    public ErasureProgress Erasure { get; init; }

    /// <summary>Where the next upload begins.</summary>
    public Offset End => new(Math.Max(Start, Summary.End));

    /// <summary>Whether the summary has a timestamp far in the future, which an earlier broker version may have stored. A new manifest
    /// replaces that timestamp with the upload time.</summary>
    private bool WaitsForFutureRecord =>
        Summary.OldestBytes > 0 && Math.Max(Summary.OldestMs, Summary.DirtyNewestMs) > Manifest.Id.Stamp + RetentionTime.AheadMaxMs;

    public static RemoteRoot New(int epoch, long start) => new(epoch, 0, epoch, start, 0, false, false, default, new RemoteSummary());

    public static RemoteRoot? Decode(byte[] bytes) => RemoteCoding.Decode(bytes, r =>
    {
        var root = new RemoteRoot(
            r.Int(), r.Long(), r.Int(), r.Long(), r.Long(), r.Long() != 0, r.Long() != 0, new ManifestRef(ObjectId.Read(r), r.Int()),
            RemoteSummary.Read(r));
        return root with
        {
            Sweep = HasMore() ? new(r.Long(), r.Int()) : default,
            Summary = HasMore() ? root.Summary with { Progress = CompactionProgress.Read(r) } : root.Summary,
            Erasure = HasMore() ? new(r.Long(), r.Long(), r.Long()) : default,
        };

        bool HasMore() => r.BaseStream.Position < r.BaseStream.Length;
    });

    public byte[] Encode() => RemoteCoding.Encode(writer =>
    {
        writer.Numbers(Epoch, Sequence, FirstEpoch, Start, PlaceholdersEnd, IsDisabled ? 1 : 0, HasGarbage ? 1 : 0);
        Manifest.Id.Write(writer);
        writer.Numbers(Manifest.Length);
        Summary.Write(writer);
        if (Sweep != default || Summary.Progress != default || Erasure != default)
        {
            writer.Numbers(Sweep.AtMs, Sweep.Step);
        }

        if (Summary.Progress != default || Erasure != default)
        {
            Summary.Progress.Write(writer);
        }

        if (Erasure != default)
        {
            writer.Numbers(Erasure.Wanted, Erasure.AppliedTo, Erasure.DeletedTo);
        }
    });

    public bool IsAfter(RemoteRoot other) => (Epoch, Sequence).CompareTo((other.Epoch, other.Sequence)) > 0;

    /// <summary>The start of the whole log. A leader that missed the uncommitted first root may have moved the local start past that root's
    /// end, and then the local start applies.</summary>
    /// <remarks>Once there is a manifest, a gap between the root's end and the local start is damage: readers get an error, and no object
    /// is deleted.</remarks>
    public Offset StartWith(Offset localStart) => IsDisabled || (localStart > End && Manifest == default) ? localStart : new Offset(Start);

    /// <param name="pendingBytes">Not uploaded yet. Records in both tiers count once.</param>
    /// <param name="startMax">Records with delayed delivery, or the export to the topic's Iceberg table, still need the records from
    /// here on.</param>
    public bool IsExpiryDue(TopicSettings topic, long pendingBytes, long startMax, long nowMs) =>
        (Start > Summary.Start && (Manifest != default || topic.Tiering.Uploads)) || WaitsForFutureRecord
        || (Summary.OldestBytes > 0 && (Summary.OldestEnd <= Start || (Summary.OldestEnd <= startMax
            && RemoteSummary.IsExpired(topic, Summary.OldestMs, Summary.Bytes + pendingBytes - Summary.OldestBytes, nowMs))));
}
