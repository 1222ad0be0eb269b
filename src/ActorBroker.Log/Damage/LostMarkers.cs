namespace ActorBroker.Log;

/// <summary>Recreates the transaction markers of a lost range from the producer state.</summary>
internal static class LostMarkers
{
    /// <summary>Every abort in [from, end), and each producer's latest commit if it lies there, by offset.</summary>
    public static Dictionary<Offset, byte[]> Between(ProducerTable producers, Offset from, Offset end, long nowMs)
    {
        Dictionary<Offset, byte[]> markers = [];
        var states = producers.All.ToDictionary(state => state.ProducerId);
        foreach (var state in states.Values.Where(state => from <= state.LastMarkerOffset && state.LastMarkerOffset < end))
        {
            markers[state.LastMarkerOffset] = ControlRecord.EndMarker(
                ControlType.Commit, state.ProducerId, state.Epoch, 0, nowMs, state.LastTransactionNumber);
        }

        foreach (var aborted in (producers.Aborted?.Find(from, end) ?? []).Where(aborted => aborted.Last < end))
        {
            // Only the latest number is remembered, and only it is needed: it stops a late duplicate from ending the next transaction.
            var state = states.GetValueOrDefault(aborted.ProducerId);
            var number = state?.LastMarkerOffset == aborted.Last ? state.LastTransactionNumber : -1;
            markers[aborted.Last] = ControlRecord.EndMarker(ControlType.Abort, aborted.ProducerId, state?.Epoch ?? 0, 0, nowMs, number);
        }

        return markers;
    }

    /// <summary>Whether [from, end) may hold a marker that <see cref="Between"/> cannot recreate.</summary>
    public static bool MayBeUnknown(ProducerTable producers, Offset from, Offset end)
    {
        var hasTransactions = (producers.Aborted?.Newest ?? Offset.None) != Offset.None
            || producers.All.Any(state => state.LastMarkerOffset != Offset.None || state.TransactionStart != Offset.None);
        return hasTransactions && Between(producers, from, end, nowMs: 0).Count < end - from;
    }
}
