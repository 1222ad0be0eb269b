using ActorBroker.Client;

namespace ActorBroker.Tables.Forgetting;

/// <summary>Notices a topic's erasures, and knows how far they have been applied to its table.</summary>
/// <remarks>Consumers do not see erasures. So each leader is asked where its last one ends, and only then is the log searched.</remarks>
/// <param name="takesRecords">False for a disabled table, or one of a deleted topic. It applies erasures beyond its offsets, and applies
/// them again if it continues.</param>
internal sealed class TableErasures(BrokerAdmin admin, TableWriter table, bool takesRecords)
{
    private long[] _appliedTo = table.State.ErasuresAppliedTo ?? [];
    private ErasurePass? _pass;

    public bool TakesRecords => takesRecords;

    /// <summary>By partition: the first offset whose record or erasure the table still needs.</summary>
    public long[] DoneOffsets => takesRecords ? AppliedToRows : _appliedTo;

    /// <summary>Whether the table should take the records before an erasure now. They may be among the erased ones.</summary>
    public bool AwaitsRecords => takesRecords && _pass is not null && TableTail.LagOf(table.Offsets, _pass.Ends) > 0;

    public bool HasStep => _pass is not null && !AwaitsRecords;

    private long[] AppliedToRows => Lowest(table.Offsets, _appliedTo);

    /// <param name="ends">From before this call, so that an erasure cannot slip in between.</param>
    public async Task NoticeAsync(TopicDescription topic, TableOptions options, long[] ends, CancellationToken ct)
    {
        if (_pass is not null) return;
        _appliedTo = Lowest(ends, _appliedTo);
        if (_appliedTo.SequenceEqual(ends)) return;

        var erased = await ErasureEndsAsync(topic, options, ends, ct);
        _appliedTo = [.. _appliedTo.Select((applied, partition) => erased[partition] <= applied ? ends[partition] : applied)];
        var wanted = Lowest(ends, erased);
        if (TableTail.LagOf(_appliedTo, wanted) > 0) _pass = new(admin, table, _appliedTo, wanted);
    }

    /// <returns>Whether the step has ended a pass that found an erasure.</returns>
    public async Task<bool> StepAsync(string topic, CancellationToken ct)
    {
        if (_pass is not { } pass || !await pass.StepAsync(topic, ct)) return false;
        (_appliedTo, _pass) = (pass.ReadTo, null);
        if (pass.Rows.LastOffsets.Count == 0) return false;

        table.ForgetHistory();
        foreach (var (partition, offset) in pass.Rows.LastOffsets) (table.State.LastErasures ??= [])[partition] = offset;
        return true;
    }

    /// <summary>Call it before each commit.</summary>
    public void StoreProgress() => table.State.ErasuresAppliedTo = AppliedToRows;

    /// <returns>As many offsets as the first list has.</returns>
    private static long[] Lowest(long[] first, long[] second) =>
        [.. first.Select((offset, partition) => Math.Min(offset, second.ElementAtOrDefault(partition)))];

    private async Task<long[]> ErasureEndsAsync(TopicDescription topic, TableOptions options, long[] ends, CancellationToken ct)
    {
        try
        {
            return await TableTail.OffsetsAsync(admin, topic, OffsetSpec.ErasuresEnd, ct);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.InvalidRequest)
        {
            // During an upgrade, a leader of the last release cannot tell. It erases only in indexed topics.
            return options.IsIndexed ? ends : new long[ends.Length];
        }
    }
}
