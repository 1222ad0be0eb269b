namespace ActorBroker.Log;

/// <summary>Finds the records for which a batch is rejected, so that its producer can drop those and send the others again.</summary>
internal static class InvalidRecords
{
    /// <summary>Indexes of the invalid records, from 0. Decompresses piece by piece, stops at malformed data, and never throws.</summary>
    /// <param name="isInvalid">Is given a record's timestamp in milliseconds since 1970, and whether the record has a key.</param>
    /// <param name="countMax">The search ends after so many; at least 1.</param>
    public static IReadOnlyList<int> Find(BatchView batch, Func<long, bool, bool> isInvalid, int countMax)
    {
        List<int> found = [];
        var visitor = new Visitor(batch.BaseTimestamp, isInvalid, found, countMax);
        PayloadScan.Run(batch, RecordReader.DecompressedBytesMax, ref visitor);
        return found;
    }

    private readonly struct Visitor(long baseTimestamp, Func<long, bool, bool> isInvalid, List<int> found, int countMax) : IRecordVisitor
    {
        public bool Visit(int offsetDelta, long timestampDelta, bool hasKey)
        {
            if (isInvalid(unchecked(baseTimestamp + timestampDelta), hasKey)) found.Add(offsetDelta);
            return found.Count < countMax;
        }
    }
}
