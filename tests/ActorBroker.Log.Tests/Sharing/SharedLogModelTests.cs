using ActorBroker.Testing;

namespace ActorBroker.Log.Tests.Sharing;

/// <summary>Random histories of three logs, which crash in every way at any change of the disk, also during recovery.</summary>
public sealed class SharedLogModelTests
{
    private const int Logs = 3;

    [Fact]
    public void Each_log_keeps_what_was_durable_and_gets_back_nothing_that_was_removed()
    {
        var histories = Enumerable.Range(0, 150).Select(seed => new History(seed)).ToList();

        histories.ForEach(history => history.Run());

        Assert.InRange(histories.Sum(history => history.Replays), 300, int.MaxValue);
    }

    [Theory]
    [InlineData(SharedLog.FileName)]
    [InlineData("partitions")]
    public void The_histories_notice_a_flush_that_does_nothing(string name) => Assert.Contains(
        Enumerable.Range(0, 20),
        seed => Xunit.Record.Exception(new History(seed, Path.Combine(SharingNode.Data, name)).Run) is Xunit.Sdk.XunitException);

    private sealed class History(int seed, string? ignoredFlushes = null)
    {
        private readonly Random _random = new(seed);
        private readonly SharingNode _node = new(Logs);
        private readonly List<string>[] _written = [.. Enumerable.Range(0, Logs).Select(_ => new List<string>())];
        private readonly int[] _durable = new int[Logs];
        private SharedLogJob? _job;
        private int _values;

        /// <summary>The starts that had records to replay.</summary>
        public int Replays { get; private set; }

        public void Run()
        {
            (_node.Settings, _node.Disk.IgnoresFlushesIn) = (_node.Settings with { SegmentBytes = 20_000 }, ignoredFlushes);
            for (var process = 0; process < 8; process++)
            {
                _node.Disk.FailAfter(_random.Next(600));
                Assert.ThrowsAny<LogIOException>(RunSteps);
                Recover();
                for (var number = 0; number < Logs; number++) Verify(number);
            }
        }

        private void RunSteps()
        {
            while (true)
            {
                var (number, choice) = (_random.Next(Logs), _random.Next(100));
                if (choice < 70) Write();
                else if (choice < 90) AdvanceJob();
                else if (choice < 93) Truncate(number);
                else if (choice < 95) _node.Close(number, isClean: _random.Next(2) == 0);
                else if (choice < 97) _node.Shared.RequestWipe();
                else if (choice < 98) Assert.Equal(_written[number], _node.ValuesOf(number));
                else Append(number);
            }
        }

        private void Write()
        {
            int[] numbers = [.. Enumerable.Range(0, Logs).Where(_ => _random.Next(3) > 0)];
            Array.ForEach(numbers, Append);
            _node.MakeDurable(numbers);
            Array.ForEach(numbers, number => _durable[number] = _written[number].Count);
        }

        private void Append(int number)
        {
            _written[number].Add($"{++_values} ".PadRight(_random.Next(20) == 0 ? _random.Next(9000) : _random.Next(900), '.'));
            _node.Append(number, _written[number][^1], mayBuffer: _random.Next(10) > 0);
        }

        /// <summary>Other steps happen between a job's beginning and its run.</summary>
        private void AdvanceJob()
        {
            _job?.Run();
            if (_job is not null) _node.Writer.Complete(_job);
            _job = _node.Writer.NextJob(mayCreate: true);
        }

        private void Truncate(int number)
        {
            var end = Math.Max(0, _written[number].Count - _random.Next(1, 4));
            _durable[number] = Math.Min(_durable[number], end);
            _node[number].TruncateTo(new Offset(end));
            _written[number].RemoveRange(end, _written[number].Count - end);
        }

        private void Recover()
        {
            _job = null;
            for (var attempts = _random.Next(3); attempts >= 0; attempts--)
            {
                _node.Disk.Crash((CrashKind)_random.Next((int)CrashKind.LoseSectors + 1), _random);
                _node.Disk.FailAfter(attempts > 0 ? _random.Next(30) : int.MaxValue);
                var failure = Xunit.Record.Exception(_node.Start);
                Assert.True(failure is null || (failure is LogIOException && attempts > 0), $"seed {seed}: {failure}");
                Replays += _node.Replay is { Bytes: > 0 } ? 1 : 0;
                Assert.False(_node.Replay is { IsDamaged: true }, $"seed {seed}: a power failure looks like damage");
            }
        }

        private void Verify(int number)
        {
            var found = _node.ValuesOf(number);
            Assert.True(found.Length >= _durable[number], $"seed {seed}: {found.Length} of {_durable[number]} durable records");
            Assert.Equal(_written[number].Take(found.Length), found);
            Assert.False(_node[number].Recovery.HasCutDamage, $"seed {seed}: a power failure looks like a lost tail");
            (_written[number], _durable[number]) = ([.. found], found.Length);
        }
    }
}
