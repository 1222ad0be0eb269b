using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Conventions;

/// <summary>Code patterns that are banned by regular expression, because BannedApiAnalyzers cannot express them.
/// The analyzer cannot ban a statement, or ban calls to a method while allowing it as a delegate. Nor can it exempt a folder from one ban,
/// because suppressing RS0030 lifts all bans.</summary>
public static class BannedCalls
{
    private const string Broker = "src/ActorBroker/";
    private const string Disposal = Broker + "Storage/Disposal/";
    private const string Log = "src/ActorBroker.Log/";
    private const string Node = "src/ActorBroker.Node/";
    private const string Backup = "src/ActorBroker.Backup/";
    private const string Cli = "src/ActorBroker.Cli/";
    private const string Connect = "src/ActorBroker.Connect/";
    private const string WebConsole = "src/ActorBroker.WebConsole/";
    private const string Streams = "src/ActorBroker.Streams/";

    /// <param name="Name">The name in the failure message.</param> <param name="Pattern">Matched against code, excluding comments and
    /// literals.</param> <param name="Instead">The replacement.</param> <param name="Allowed">Exemptions, each with a reason.</param>
    public sealed record Ban(string Name, string Pattern, string Instead, params Allowance[] Allowed);

    /// <param name="Path">The path prefix of the exempt files.</param>
    public sealed record Allowance(string Path, string Reason);

    public static readonly IReadOnlyList<Ban> InSources =
    [
        new("time of day", @"\.GetUtcNow\(", "GetTimestamp for a duration, and RetentionTime for a deletion: the time of day can jump",
            new Allowance("src/ActorBroker.Log/", "records and segments are dated, and outlive the node"),
            new Allowance("src/ActorBroker.Client/Producing/", "records are dated"),
            new Allowance("src/ActorBroker.Client/Keys/KeyWriter.cs", "records are dated"),
            new Allowance("src/ActorBroker.Client/DeadLetters/", "records are dated"),
            new Allowance(Backup, "backups are dated, and compared with the dates of records"),
            new Allowance(Cli, "records are dated"),
            new Allowance("src/ActorBroker.Administration/", "compares with the dates of status records"),
            new Allowance("src/ActorBroker.Query/", "compares with the dates of records and cached files"),
            new Allowance(Node + "Http/CatalogTokens.cs", "other nodes check a token's expiry"),
            new Allowance(Node + "Ingest/", "events are dated"),
            new Allowance("src/ActorBroker.Objects/MemoryObjectStore.cs", "objects are dated"),
            new Allowance(Broker + "Storage/ClockState.cs", "reads the machine's clock, to check it"),
            new Allowance(Broker + "Restore/", "snapshots are dated, and outlive the cluster"),
            new Allowance("src/Samples/Retries/ConfluentByHand.cs", "shows what it takes where no broker keeps the time"),
            new Allowance("src/Samples/Streams/NexmarkSample.cs", "events are dated"),
            new Allowance(Connect, "records, statuses and signatures are dated"),
            new Allowance("src/ActorBroker.Tables/", "snapshots are dated"),
            new Allowance(WebConsole, "dates the points of charts, and compares with the dates of statuses"),
            new Allowance(Broker + "Controller/Replication/", "records of the metadata are dated"),
            new Allowance(Broker + "Replication/ReplicatedLog.cs", "dates records of the group's own"),
            new Allowance(Broker + "Partitions/States/LeaderState.cs", "dates records where the topic wants it"),
            new Allowance(
                Broker + "Partitions/Maintenance/DelayScheduler.cs",
                "compares with the times at which records are due, which outlive the node"),
            new Allowance(Broker + "Partitions/States/RecoveringState.cs", "has to be later than in a life of which nothing is left"),
            new Allowance(Broker + "Partitions/Tiering/", "dates objects, and compares with the dates of records"),
            new Allowance(Broker + "Coordination/", "dates what is stored, and compares with such dates"),
            new Allowance(Broker + "Testing/MovedClock.cs", "passes on what the clock of a test says"),
            new Allowance(Broker + "Sessions/BatchAdmission.cs", "compares with the dates of records"),
            new Allowance(Broker + "Sessions/ProduceAdmission.cs", "a delayed record is due at a time of day"),
            new Allowance(Broker + "Sessions/Handlers/", "dates commits, and compares with the dates of records"),
            new Allowance(Broker + "Sessions/Sharing/ShareHeartbeatOperation.cs", "a group's start is compared with the dates of records"),
            new Allowance("src/ActorBroker.Client/Links/CompactionCheck.cs", "compares with the date of a producer's last write"),
            new Allowance("src/ActorBroker.Client/Links/SkippedOffsets.cs", "an alarm is dated, and outlives the link's run"),
            new Allowance(Broker + "Gateway/", "records are dated"),
            new Allowance(Broker + "Security/Sasl/TokenValidator.cs", "compares with the dates of tokens"),
            new Allowance(Broker + "Security/Tls/", "compares with the dates of certificates"),
            new Allowance(Broker + "Security/Audit/", "entries are dated"),
            new Allowance(Broker + "Shares/ShareServices.cs", "dead letters are dated, and back-offs outlive the node"),
            new Allowance(Broker + "History/", "events are dated"),
            new Allowance(Streams + "Running/GlobalFeed.cs", "dead letters are dated"),
            new Allowance(Streams + "Running/TaskTable.cs", "compares with the dates of records"),
            new Allowance(Streams + "State/DiskTable.cs", "dates what is stored, and compares with such dates")),
        new("id that no seed gives", @"\bGuid\.NewGuid\(\)", "a Func<Guid> from outside, whose default is Guid.NewGuid",
            new Allowance(Broker + "BrokerNode.cs", "names a temporary folder"),
            new Allowance(Broker + "Storage/DataFolder.cs", "names a data folder before there is a node"),
            new Allowance(Backup, "names a lease"),
            new Allowance(Cli, "names what a benchmark makes")),
        new("lock",
            @"(\block\s*\(|\bMonitor\.(Try)?Enter\b|\bnew "
                + @"(SemaphoreSlim|Mutex|ReaderWriterLockSlim|ManualResetEvent(Slim)?|AutoResetEvent|Lock)\()",
            "the actor that owns the state",
            new Allowance(Broker + "Limits/", "what all sessions count in; only who finds no room takes the lock"),
            new Allowance(Broker + "Observability/Clients/", "all sessions count in it; a known client's batch or fetch takes no lock"),
            new Allowance(
                "src/ActorBroker.Log/Files/OpenFiles.cs",
                "the files of all partitions are counted together, and one that is opened has to wait for another one's end"),
            new Allowance("src/ActorBroker.Log/Files/DiskFile.cs", "only one of two concurrent flushes would see an error"),
            new Allowance("src/ActorBroker.Log/Files/DeferredWrites.cs", "a truncation or close must wait for a checkpoint in progress"),
            new Allowance("src/ActorBroker.Log/Files/BufferedFile.cs", "other threads read and flush what the log appends"),
            new Allowance("src/ActorBroker.Log/Sharing/SharedLogEnrollment.cs", "the same for a flush that enrolls the log"),
            new Allowance("src/ActorBroker.Log/Sharing/SharedTail.cs", "the shared log's threads use a file that its log may close"),
            new Allowance("src/ActorBroker.Log/Files/WindowsFiles.cs", "a file's handles on all threads are closed for its rename"),
            new Allowance("src/ActorBroker.Log/Files/MovableFile.cs", "an operation waits while its file is renamed"),
            new Allowance("src/ActorBroker.Shared/OnDemandThreads.cs", "idle threads wait for work"),
            new Allowance(Broker + "Scheduling/", "the threads of dispatchers wait for work"),
            new Allowance(Broker + "Partitions/Tiering/TierResources.cs", "limits background tasks, which wait outside the actors"),
            new Allowance(Broker + "Replication/PeerOutbox.cs", "sends on the link's connections without a message to its actor"),
            new Allowance(Broker + "Replication/PeerLinkActor.cs", "shares its connections with its outbox"),
            new Allowance(Broker + "Sessions/PeerReceiver.cs", "reads a peer's connection without a message to its session"),
            new Allowance(Broker + "Partitions/SmallMessageQueue.cs", "the way into an actor, where all who send to it meet"),
            new Allowance(
                "src/ActorBroker.Client/Producing/",
                "records are accepted on their callers' threads; batches, not records, go to the actor"),
            new Allowance(
                "src/ActorBroker.AkkaStreams/StreamCommitter.cs", "stages in several actors finish records, without a message for each"),
            new Allowance("src/ActorBroker.Objects/ChunkTable.cs", "all partitions read through one cache"),
            new Allowance(Backup, "partitions are copied in parallel, without actors"),
            new Allowance("src/ActorBroker.Administration/Lineage/LineageReader.cs", "parallel requests add their warnings"),
            new Allowance(Cli, "single questions and counts need no actor"),
            new Allowance(Node, "waits for the signal that ends the process; the web server's threads share its connections")),
        new("unchecked flush", @"\bFlushToDisk\(|\.Flush\(\s*[^)\s]*(flushToDisk|true|[iI]sDurable)", "DiskFlush, which is never retried",
            new Allowance("src/ActorBroker.Log/Files/DiskFlush.cs", "Windows reports the error")),
        new("reader whose error is ignored", @"\bnew RecordReader\((?!((?!\n    \})[\s\S])*(\.(Find)?Error\b|\brecords[,)]))",
            "foreach, which throws at an undecodable record, or check its Error",
            new Allowance(Cli + "Commands/Records/RecordDecoder.cs", "only loads schemas; the printer reports the error"),
            new Allowance("src/ActorBroker.Client/Wire/AbortedTransactions.cs", "reads a control batch"),
            new Allowance(Log + "Batches/CompactedBatch.cs", "only asserts; the batch is not passed on"),
            new Allowance(Log + "Delayed/DelayControlBatch.cs", "reads a control batch"),
            new Allowance(Log + "Keys/VersionBatch.cs", "reads a control batch"),
            new Allowance(Log + "Producers/TransactionEnd.cs", "reads a control batch"),
            new Allowance(Log + "Producers/Duplicates.cs", "an undecodable batch differs from every retry"),
            new Allowance(Log + "Tiering/BatchCompactor.cs", "keeps an undecodable batch as it is"),
            new Allowance(Broker + "Observability/", "takes samples"),
            new Allowance(Broker + "Partitions/Tiering/LogRefill.cs", "reads a control batch")),
        new("async void", @"\basync\s+void\b", "async Task, awaited or piped to an actor"),
    ];

    /// <summary>The calls with which the broker can destroy records.</summary>
    public static readonly IReadOnlyList<Ban> InBroker =
    [
        new("removal of a log or its tail", @"\bLogFolders\.Delete\(|\.(TruncateTo|StartOver(With)?)\(", "RecordDisposal",
            new Allowance(Disposal, "is that place"),
            new Allowance(Broker + "Controller/Replication/", "the metadata log holds no client's records")),
        new("move of a log's start", @"[lL]og\.(DeleteBefore|ApplyRetention|BeginMaintenance)\(", "DeferredMaintenance",
            new Allowance(Broker + "Partitions/Maintenance/DeferredMaintenance.cs", "tells RecordDisposal, which also gets the segments"),
            new Allowance(Broker + "Replication/ReplicatedLog.cs", "RecordDisposal gets the segments"),
            new Allowance(Broker + "Controller/Replication/", "the metadata log holds no client's records")),
        new("log without RecordDisposal's hook", @"\bPartitionLog\.Open\(", "the replica's log",
            new Allowance(Broker + "Partitions/Recovery/RecoveringLog.cs", "sets the hook"),
            new Allowance(Broker + "Undo/", "opens logs that are in the trash already"),
            new Allowance(Broker + "Controller/Replication/", "the metadata log holds no client's records")),
        new("removal of a directory", @"[fF]iles\.DeleteFolder\(", "RecordDisposal",
            new Allowance(Disposal, "is that place"),
            new Allowance(Broker + "Partitions/Keys/KeyedLog.cs", "the index is derived from the log")),
        new("removal of a file", @"[fF]iles\.DeleteFile\(", "RecordDisposal if it holds records",
            new Allowance(Disposal, "is that place"),
            new Allowance(Broker + "Controller/Replication/", "the metadata log holds no client's records"),
            new Allowance(Broker + "Partitions/Keys/Index/", "the index is derived from the log"),
            new Allowance(Broker + "Migration/", "summaries, and hard states that are converted"),
            new Allowance(Broker + "Partitions/States/FailedState.cs", "a probe"),
            new Allowance(Broker + "Security/Audit/", "rotates its files"),
            new Allowance(Broker + "Storage/DiskReserve.cs", "holds no data")),
        new("removal of objects", @"\.Delete(Folder)?Async\(", "RecordDisposal",
            new Allowance(Disposal, "is that place"),
            new Allowance(Broker + "Restore/", "replaces snapshots"),
            new Allowance(Broker + "Storage/ObjectStoreCheck.cs", "a probe")),
    ];

    private static readonly Allowance SlowNetwork = new(
        "tests/ActorBroker.MultiNode/Links/", "stands for a network that is slow and loses bytes");

    /// <summary>Matches an expression that does not itself wait for anything: one without a read, a receive or a pause.</summary>
    private const string NonWaitingCall = @"((?!Read|Receive|Next|Pause)[^;{}])*";

    /// <summary>Matches a statement of a busy-polling loop: an awaited call that does not wait for an event, or a cancellation
    /// check.</summary>
    private const string OnlyWaiting = $@"(await {NonWaitingCall};|[\w.]+\.ThrowIfCancellationRequested\(\);)\s*";

    /// <summary>Calls that make tests slow, or flaky on a loaded machine.</summary>
    public static readonly IReadOnlyList<Ban> InTests =
    [
        new("sleep", @"\b(Thread\.Sleep|Task\.Delay)\(", "virtual time, a completion the subject signals, or Eventually",
            new Allowance("tests/ActorBroker.Tests/Support/Eventually.cs", "the one place where a test waits for time"), SlowNetwork,
            new Allowance("tests/ActorBroker.Node.Tests/ColdStartTests.cs", "gaps and pauses are the injected faults")),
        new("timer", @"\bnew PeriodicTimer\(", "Eventually",
            new Allowance("tests/ActorBroker.Tests/Support/AutoAdvancingTime.cs", "paces virtual time"),
            new Allowance("tests/ActorBroker.Benchmarks/", "load has a pace, and time is what is measured"),
            new Allowance("tests/ActorBroker.MultiNode/", "load has a pace"),
            new Allowance("tests/ActorBroker.Clients.Acceptance/Drivers/", "load has a pace")),
        new("spinning", @"\b(Task\.Yield|Thread\.(Yield|SpinWait)|SpinOnce)\(", "Eventually: it takes the time from what it waits for"),
        new("loop that only asks", $@"\bwhile\s*\({NonWaitingCall}\)\s*(\{{\s*({OnlyWaiting})*\}}|{OnlyWaiting})",
            "Eventually: it takes the time from what it waits for",
            new Allowance("tests/ActorBroker.Connect.Tests/MySql/MySqlAdmissionTests.cs", "its inserts are load, and no wait")),
        new("time limit", @"\bAssert\.(InRange|True)\([^;]*\b(Elapsed|GetElapsedTime)\b(?![^;]*>)",
            "the test's output: a busy machine is no defect",
            new Allowance("tests/ActorBroker.MultiNode/Kit/LinkProxyTests.cs", "how slow a link is, is what it tests")),
        new("unfinished code", @"\bNotImplementedException\b", "the code, or a refusal that names what is not supported"),
        new("skipped test", @"\[(Fact|Theory)\([^\]]*\bSkip\s*=", "a test that runs, or none"),
        new("chance without a seed", @"(\bnew Random\(\)|Random\.Shared)", "new Random(seed), with the seed in the failure message",
            SlowNetwork),
    ];

    /// <summary>The ways to start a process that would survive a killed test program.</summary>
    public static readonly Ban UnboundProcess = new(
        "process that can outlive the test",
        @"\bProcess\.(Start|Run)\w*\b(?!\(\))|\bSafeProcessHandle\b|\bnew Process\b|\bProcess\??\s+\w+\s*=\s*new\b",
        "TestProcess",
        new Allowance("tests/TestProcess.cs", "is that place"),
        new Allowance("tests/ActorBroker.MultiNode/Conducting/GuardedFolder.cs", "deletes the folder of a killed test"));

    /// <summary>Every use of a banned call without an exemption.</summary>
    public static IEnumerable<Finding> Find(SourceFile file, IEnumerable<Ban> bans)
    {
        foreach (var ban in bans.Where(ban => !ban.Allowed.Any(allowance => file.IsIn(allowance.Path))))
        {
            foreach (Match match in Regex.Matches(file.Code, ban.Pattern))
            {
                yield return new Finding(file.Path, file.LineAt(match.Index), $"{ban.Name} `{match.Value.Trim()}`: use {ban.Instead}.");
            }
        }
    }
}
