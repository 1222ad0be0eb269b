using ActorBroker.Testing;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Log.Tests.Sharing;

/// <summary>Logs and their shared log on one disk, driven as a node's actors drive them.</summary>
internal sealed class SharingNode
{
    public const int SharedLogBytes = SharedLogWriter.FileBytesMin;

    public static readonly string Data = MemoryDisk.Native("/data"), SharedPath = Path.Combine(Data, SharedLog.FileName);

    private static readonly string Logs = Path.Combine(Data, "partitions");

    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_000));
    private readonly PartitionLog?[] _logs;
    private readonly string?[] _boots;
    private int _process;

    public SharingNode(int logs = 2)
    {
        (_logs, _boots, Disk) = (new PartitionLog?[logs], new string?[logs], new MemoryDisk { Clock = _clock });
        Disk.CreateFolder(Logs);
        Start();
    }

    public MemoryDisk Disk { get; }

    public LogSettings Settings { get; set; } = LogFixture.Small with { SegmentBytes = ByteSizes.MiB, TracksWrittenEnd = true };

    public SharedLog Shared { get; private set; } = null!;

    public SharedLogWriter Writer { get; private set; } = null!;

    public SharedLogReplay? Replay { get; private set; }

    /// <summary>Opens the log if it is closed.</summary>
    public PartitionLog this[int number] => _logs[number] ??= Open(number);

    public static string FolderOf(int number) => Path.Combine(Logs, $"topic-{number}");

    public static string SegmentOf(int number) => Path.Combine(FolderOf(number), LogFixture.LogName(0));

    /// <summary>A node whose logs have written "0", "1" and "2" each, and are enrolled.</summary>
    public static SharingNode Enrolled(int logs = 2)
    {
        var node = new SharingNode(logs);
        for (var number = 0; number < logs; number++)
        {
            foreach (var value in (string[])["0", "1", "2"])
            {
                node.Write(number, value);
                node.RunJobs();
            }
        }

        return node;
    }

    public void Start()
    {
        Array.Clear(_logs);
        (Shared, Replay) = (new SharedLog(Disk, Data), null);
        Replay = Shared.Recover(Logs);
        Writer = new SharedLogWriter(Shared, SharedLogBytes);
        Shared.Connect(++_process, Writer.OwnFlushesBeforeCreation, static () => { });
    }

    public void Restart(CrashKind kind, int seed = 1)
    {
        Disk.Crash(kind, new Random(seed));
        Start();
    }

    /// <summary>Appends a record and makes it durable.</summary>
    /// <returns>Whether the shared log did that.</returns>
    public bool Write(int number, string value)
    {
        Append(number, value);
        return MakeDurable(number) == 1;
    }

    public void Append(int number, string value, bool mayBuffer = false)
    {
        this[number].Stage(LogFixture.Batch(value), LogFixture.Epoch(1));
        if (mayBuffer) this[number].BufferStaged();
        else this[number].WriteStaged();
    }

    /// <returns>For how many of the logs the shared log did it.</returns>
    public int MakeDurable(params int[] numbers)
    {
        var flushes = numbers.Select(number => this[number].TryBeginSharedFlush()).ToArray();
        Run([.. flushes.OfType<SharedFlush>()]);
        var others = numbers.Where((number, i) => flushes[i] is not { } flush || !this[number].CompleteSharedFlush(flush)).ToArray();
        foreach (var log in others.Select(number => this[number]))
        {
            var ticket = log.BeginFlush(isAwaited: true);
            ticket.Run();
            log.CompleteFlush(ticket);
        }

        return numbers.Length - others.Length;
    }

    public void Run(params SharedFlush[] flushes)
    {
        try
        {
            for (var done = 0; done < flushes.Length;) done += Writer.Write(flushes.AsSpan(done));
        }
        catch (LogIOException)
        {
            Assert.DoesNotContain(flushes[^1..], flush => flush.IsDone);
        }
    }

    /// <returns>False if a job has failed.</returns>
    public bool RunJobs(bool mayCreate = true)
    {
        while (Writer.NextJob(mayCreate) is { } job)
        {
            job.Run();
            if (!Writer.Complete(job)) return false;
        }

        return true;
    }

    public void Close(int number, bool isClean = true)
    {
        var log = this[number];
        _logs[number] = null;
        using (log)
        {
            if (isClean) log.Close();
        }
    }

    public string[] ValuesOf(int number) => LogFixture.ValuesFrom(this[number], this[number].Offsets.Start);

    private PartitionLog Open(int number)
    {
        var options = new RecoveryOptions(HasKeptPower: _boots[number] == Disk.Boot) { SharedLog = Shared };
        var log = PartitionLog.Open(Disk, FolderOf(number), Settings, _clock, options);
        _boots[number] = Disk.Boot;
        return log;
    }
}
