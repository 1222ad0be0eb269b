using System.Text;
using ActorBroker.Testing;

namespace ActorBroker.Log.Tests.Cleaning;

/// <summary>A log of keyed records, with a reference map and the history of all writes.</summary>
internal sealed class KeyedLog
{
    public static readonly CleaningRules AtOnce = new(0, TimeSpan.Zero, null, TimeSpan.FromHours(1), Offset.Zero);

    private static readonly CompressionCodec[] Codecs =
        [CompressionCodec.None, CompressionCodec.None, CompressionCodec.Lz4, CompressionCodec.Snappy];

    /// <summary>The ID of the transactional producer, which writes a separate set of keys.</summary>
    private const long Transactional = 100;

    private readonly Random _random;
    private readonly List<(string Key, string? Value)> _inTransaction = [];
    private int _transactions;
    private readonly Dictionary<int, int> _sequences = [];

    public KeyedLog(int seed)
    {
        _random = new Random(seed);
        Fixture.Settings = LogFixture.Small with
        {
            SegmentBytes = 600 + _random.Next(1500),
            IndexIntervalBytes = _random.Next(400),
            ProducerExpiry = TimeSpan.FromDays(100),
        };
        Log = Fixture.Open();
    }

    public LogFixture Fixture { get; } = new();

    public PartitionLog Log { get; set; }

    /// <summary>The state that a consumer must find when it reads from the beginning.</summary>
    public Dictionary<string, string> Map { get; } = [];

    /// <summary>All records by offset; a null value is a tombstone.</summary>
    public SortedDictionary<long, (string Key, string? Value, long Time, int Epoch)> Written { get; } = [];

    public int Epoch { get; set; }

    /// <summary>Runs the deferred checkpoints and deletions.</summary>
    public void Maintain()
    {
        var ticket = Log.BeginMaintenance(newStart: null);
        ticket.Run();
        Log.CompleteMaintenance(ticket);
    }

    public void Append(int batches, int keys = 12)
    {
        for (; batches > 0; batches--)
        {
            if (_random.Next(5) == 0)
            {
                AppendInTransaction();
                continue;
            }

            var producer = _random.Next(3) == 0 ? _random.Next(3) : -1;
            var writer = new BatchWriter { Codec = Codecs[_random.Next(Codecs.Length)] };
            var count = 1 + _random.Next(4);
            if (producer >= 0)
            {
                var next = _sequences.GetValueOrDefault(producer);
                (writer.ProducerId, writer.ProducerEpoch, writer.BaseSequence) = (producer, 0, next);
                _sequences[producer] = next + count;
            }

            for (var i = 0; i < count; i++)
            {
                var (key, time) = ($"key {_random.Next(keys)}", Fixture.Clock.NowMs - _random.Next(1000));
                var value = _random.Next(5) == 0 ? null : $"value {Log.Offsets.End.Value + i} {new string('.', _random.Next(40))}";
                writer.Add(time, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));
                Written[Log.Offsets.End.Value + i] = (key, value, time, Epoch);
                if (value is null) Map.Remove(key);
                else Map[key] = value;
            }

            Assert.Equal(AppendVerdict.Appended, Log.Append(writer.ToArray(), new LeaderEpoch(Epoch)).Verdict);
        }
    }

    /// <summary>Ends the transaction that is open, if there is one.</summary>
    public void EndTransaction(bool isCommitted)
    {
        if (_inTransaction.Count == 0) return;
        var marker = ControlRecord.EndMarker(
            isCommitted ? ControlType.Commit : ControlType.Abort, Transactional, 0, 0, Fixture.Clock.NowMs, ++_transactions);
        Assert.Equal(AppendVerdict.Appended, Log.Append(marker, new LeaderEpoch(Epoch)).Verdict);
        foreach (var (key, value) in isCommitted ? _inTransaction : [])
        {
            if (value is null) Map.Remove(key);
            else Map[key] = value;
        }

        _inTransaction.Clear();
    }

    private void AppendInTransaction()
    {
        if (_random.Next(3) == 0)
        {
            EndTransaction(_random.Next(2) == 0);
            return;
        }

        var (key, value) = ($"transactional {_random.Next(5)}", _random.Next(5) == 0 ? null : $"value {Log.Offsets.End}");
        var next = _sequences.GetValueOrDefault((int)Transactional);
        var writer = new BatchWriter { IsTransactional = true, ProducerId = Transactional, ProducerEpoch = 0, BaseSequence = next };
        writer.Add(Fixture.Clock.NowMs, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));
        Written[Log.Offsets.End.Value] = (key, value, Fixture.Clock.NowMs, Epoch);
        _sequences[(int)Transactional] = next + 1;
        _inTransaction.Add((key, value));
        Assert.Equal(AppendVerdict.Appended, Log.Append(writer.ToArray(), new LeaderEpoch(Epoch)).Verdict);
    }

    /// <summary>Runs compaction.</summary>
    /// <param name="beforeCompletion">Called after a step has run and before the log applies its result.</param>
    /// <returns>Whether there was anything to do.</returns>
    public bool Clean(
        CleaningRules? rules = null, int keysMax = 1000, int bytesAtOnce = 500, Action? inBetween = null, Action? beforeCompletion = null)
    {
        Log.Flush();
        Log.Offsets.Committed(Log.Offsets.End);
        if (Log.BeginCleaning(rules ?? AtOnce, keysMax) is not { } cleaning) return false;
        while (cleaning.Next() is { } step)
        {
            while (step.Advance(bytesAtOnce)) inBetween?.Invoke();
            beforeCompletion?.Invoke();
            Log.CompleteStep(cleaning, step);
        }

        Log.CompleteCleaning(cleaning);
        return true;
    }

    /// <summary>Reads the whole log as a client does, without aborted records, and checks its consistency.</summary>
    public List<(long Offset, string Key, string? Value)> Read()
    {
        var (found, next) = (new List<(long, string, string?)>(), Log.FirstBatch);
        var epoch = LeaderEpoch.None;
        while (next < Log.Offsets.End)
        {
            var read = Log.Read(Offset.Max(next, Log.Offsets.Start), Log.Offsets.End, 1 + _random.Next(1000), firstBatchWhole: true);
            using var lease = read.Batches;
            var aborted = new Queue<AbortedTransaction>(Log.AbortedBetween(next, read.Next).OrderBy(each => each.First));
            var hidden = new HashSet<long>();
            for (var rest = lease!.Bytes.Span; !rest.IsEmpty;)
            {
                Assert.Equal(BatchError.None, BatchView.Read(rest, int.MaxValue, out var batch));
                Assert.Equal(next, batch.BaseOffset);
                Assert.True(batch.Epoch >= epoch);
                while (aborted.TryPeek(out var first) && first.First <= batch.LastOffset) hidden.Add(aborted.Dequeue().ProducerId);
                using var records = new RecordReader(batch);
                if (batch.IsControl && records.MoveNext() && ControlRecord.TryReadType(records.Current, out var type)
                    && type == ControlType.Abort)
                {
                    hidden.Remove(batch.ProducerId);
                }

                var isShown = !batch.IsControl && !(batch.IsTransactional && hidden.Contains(batch.ProducerId));
                while (isShown && records.MoveNext())
                {
                    var record = records.Current;
                    var value = record.Value.IsNull ? null : Encoding.UTF8.GetString(record.Value.Span);
                    Assert.Equal(
                        Written[record.Offset.Value],
                        (Encoding.UTF8.GetString(record.Key.Span), value, record.Timestamp, batch.Epoch.Value));
                    if (record.Offset >= Log.Offsets.Start) found.Add((record.Offset.Value, Written[record.Offset.Value].Key, value));
                }

                Assert.Equal(BatchError.None, records.Error);
                (next, epoch) = (batch.NextOffset, batch.Epoch);
                rest = rest[batch.SizeInBytes..];
            }

            Assert.Equal(next, read.Next);
        }

        return found;
    }

    /// <summary>Checks that the log matches the map, and that the compacted part has each key once.</summary>
    public void Check()
    {
        EndTransaction(_random.Next(2) == 0);
        var read = Read();
        var map = new Dictionary<string, string>();
        foreach (var (_, key, value) in read)
        {
            if (value is null) map.Remove(key);
            else map[key] = value;
        }

        Assert.Equal(Map.OrderBy(each => each.Key, StringComparer.Ordinal), map.OrderBy(each => each.Key, StringComparer.Ordinal));
        Assert.All(read.Where(each => each.Offset < Log.CleanedTo.Value).GroupBy(each => each.Key), each => Assert.Single(each));
        foreach (var (producer, next) in _sequences)
        {
            Assert.Equal(
                AppendVerdict.OutOfOrderSequence, Log.Stage(LogFixture.Produced(producer, 0, next + 1), new LeaderEpoch(Epoch)).Verdict);
        }
    }

    public void Reopen(CrashKind kind)
    {
        Fixture.Disk.ClearFaults();
        Log.Dispose();
        Fixture.Crash(kind, _random.Next());
        Log = Fixture.Open();
    }
}
