using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Backup.Trash;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Steps;

/// <summary>Erases keys or records, and searches all disks and the bucket for their values. The model checks the others.</summary>
internal sealed partial class ErasureSteps(ScriptContext run)
{
    /// <summary>After a failover, the bucket is swept again half a minute later.</summary>
    private static readonly TimeSpan Deadline = 2 * ClusterCheck.RecoveryMax;

    /// <summary>The reasons for which a healthy cluster may refuse an erasure.</summary>
    private static readonly string[] Refusals = ["no key index", "uploads are off", "does not support", "delayed records", "is counted"];

    private readonly List<Erased> _erased = [], _ended = [];
    private readonly List<(TopicModel Topic, Step Step)> _failed = [];

    private BrokerAdmin Admin => run.Cluster.Admin;

    private Guid[] TrashedTopics => [.. run.Cluster.Image.Trash.Keys, .. run.Cluster.Image.HiddenTopics.Select(topic => topic.Id)];

    public void AddTo(Verbs verbs)
    {
        verbs.AddForTopics("erase TOPIC [key=KEY] [keep=RECORDS] [by=key|offset] [wait=off]", (topic, step) =>
            run.SkipIf(topic.Cluster != run.Cluster, step, "it needs an own topic")
            || run.SkipIf(step.Text("by") is null && !topic.MayHave("key.index", "true"), step, "it needs a key index")
                ? Task.CompletedTask
                : EraseAsync(topic, step, isAwaited: step.Text("wait") is null));
        verbs.AddForTopics("await-erasure TOPIC", (topic, _) => CheckAcceptedAsync(topic));
        verbs.AddForTopics("expect-erased TOPIC", (topic, step) =>
        {
            var ended = _ended.FindAll(each => each.Topic == topic);
            run.SkipIf(ended.Count == 0, step, "no wait for an erasure has ended");
            var copy = ended.Select(each => FindCopy(each, each.TopicId, withTrash: true, TrashedTopics)).FirstOrDefault(it => it != null);
            if (copy is not null) run.Report(SymptomKind.Wrong, topic.Name, $"{copy} again, although its erasure had ended");
            return Task.CompletedTask;
        });
    }

    public async Task CheckAsync(TopicModel topic)
    {
        foreach (var failed in _failed.FindAll(each => each.Topic == topic))
        {
            _failed.Remove(failed);
            var failure = await EraseAsync(topic, failed.Step, isAwaited: true);
            if (failure is not null && !Refusals.Any(text => failure.Contains(text, StringComparison.Ordinal)))
            {
                run.Report(SymptomKind.Stop, topic.Name, $"`{failed.Step}` fails: {failure}");
            }
        }

        await CheckAcceptedAsync(topic);
    }

    private async Task CheckAcceptedAsync(TopicModel topic)
    {
        var trashedBefore = TrashedTopics;
        foreach (var erased in _erased.FindAll(each => each.Topic == topic))
        {
            // A topic that is restored from the trash has to repeat the erasure by itself.
            var id = run.Cluster.Image.Topic(topic.Name)?.Id;
            var isAwaited = erased.IsAwaited && erased.TopicId == id;
            if (isAwaited && !await WaitAsync(erased)) continue;
            if (isAwaited) _ended.Add(erased);

            // The wait does not cover a deleted topic that the operator has purged meanwhile. Its files follow in the background.
            var copy = isAwaited ? FindCopy(erased, id, withTrash: true, trashedBefore) : null;
            if (copy is null)
            {
                await run.UntilAsync(run.World.Now + Deadline, () => FindCopy(erased, id, isAwaited, TrashedTopics) is null);
                copy = FindCopy(erased, id, isAwaited, TrashedTopics);
            }

            if (copy is not null) run.Report(SymptomKind.Wrong, topic.Name, $"{copy} after its erasure");
        }
    }

    /// <returns>Why it has failed, or null.</returns>
    private async Task<string?> EraseAsync(TopicModel topic, Step step, bool isAwaited)
    {
        var (store, key, began) = (new KeyStore(Admin, topic.Name), Encoding.UTF8.GetBytes(step.Text("key") ?? "k1"), run.World.Now);
        var (text, keep) = (new RecordContent(key, null, []).KeyText, (int)step.Number("keep", 0));
        if (step.Text("by") == "offset" && !topic.WasCompacted) return await EraseRecordsAsync(topic, step, text, isAwaited);

        List<KeyRecord> history = [];
        if (keep > 0 && (await run.TryAsync(Readers.Timeout, async () => history = await store.HistoryAsync(key).ToListAsync()) is not null
            || history.Count <= keep))
        {
            return null;
        }

        var (through, last) = keep > 0 ? (history[^(keep + 1)].Version, history[^(keep + 1)].Offset) : (long.MaxValue, long.MaxValue);
        var covered = topic.Sent.Where(each => each.Content.KeyText == text && !(each.Offset > last)).ToList();
        var certain = covered.FindAll(each => each.Outcome is Outcome.Committed or Outcome.Aborted && (keep == 0 || each.Offset >= 0)
            && (run.Budget.IsCalm || each is { MayRepeat: false } and not { Outcome: Outcome.Aborted, Offset: null }));
        covered.ForEach(each => each.MayBeErased = true);
        using var timeout = new CancellationTokenSource(ScriptContext.StepTimeout, Admin.Options.Clock);
        try
        {
            var erasure = await store.EraseAsync(key, through, timeout.Token);
            var isPrompt = run.World.Now - began < TimeSpan.FromSeconds(1);
            if (!isPrompt && keep == 0) topic.KeysInErasure.Add(text);

            // A retry may have begun a second erasure, which would wait an hour for its pass.
            _erased.Add(new(topic, run.Cluster.Image.Topic(topic.Name)?.Id, erasure, certain, isAwaited || !isPrompt));
            if (erasure.Versions is [KeyNames.UnknownVersion]) return null;

            var left = await store.HistoryAsync(key, ct: timeout.Token).ToListAsync(timeout.Token);
            if (left.Exists(record => certain.Exists(each => each.Offset == record.Offset)) || left.Exists(
                record => history.Exists(before => before.Offset == record.Offset && before.Version != record.Version)))
            {
                run.Report(SymptomKind.Wrong, topic.Name, $"key {text} has an erased record, or one whose version has changed");
            }

            return null;
        }
        catch (Exception failure) when (failure is BrokerException or OperationCanceledException)
        {
            run.World.AddTrace("fault", $"`{step}` has failed for {topic.Name}", failure.Message);
            topic.KeysInErasure.Add(text);
            _failed.Add((topic, step));
            return failure.Message;
        }
    }

    /// <summary>Erases every second record of a key by its offset, as a field does.</summary>
    /// <returns>Why it has failed, or null.</returns>
    private async Task<string?> EraseRecordsAsync(TopicModel topic, Step step, string key, bool isAwaited)
    {
        var chosen = topic.Acknowledged.Where(each => each is { Offset: >= 0, MayRepeat: false, MayBeDelayed: false })
            .Where(each => each.Content.KeyText == key).OrderByDescending(each => each.Offset).Where((_, at) => at % 2 == 0).ToList();
        if (chosen is []) return null;

        chosen.ForEach(each => each.MayBeErased = true);
        var (records, began) = (chosen.Select(each => new FoundRecord(0, each.Offset!.Value, 0, each.Content.Key)), run.World.Now);
        using var timeout = new CancellationTokenSource(ScriptContext.StepTimeout, Admin.Options.Clock);
        try
        {
            var erasure = await new KeyEraser(Admin, topic.Name).EraseFoundAsync([], records, timeout.Token);
            var isPrompt = run.World.Now - began < TimeSpan.FromSeconds(1);
            _erased.Add(new(topic, run.Cluster.Image.Topic(topic.Name)?.Id, erasure, chosen, isAwaited || !isPrompt));
            return null;
        }
        catch (Exception failure) when (failure is BrokerException or OperationCanceledException)
        {
            run.World.AddTrace("fault", $"`{step}` has failed for {topic.Name}", failure.Message);
            _failed.Add((topic, step));
            return failure.Message;
        }
    }

    /// <summary>Waits like an operator, who follows the remedies.</summary>
    private async Task<bool> WaitAsync(Erased erased)
    {
        var (topic, deadline, pending) = (erased.Topic, run.World.Now + Deadline, "");
        for (; run.World.Now < deadline; await run.PauseAsync(0.5))
        {
            pending = await run.TryAsync(Deadline, async () => pending = string.Join("; ", await erased.Erasure.GetPendingAsync()))
                ?? pending;
            if (pending.Length == 0) return true;
            if (pending.Contains("erase the keys again", StringComparison.Ordinal) && run.Budget.IsExceeded) return false;

            await run.TryAsync(ScriptContext.StepTimeout, () => FollowAsync(topic, pending));
        }

        run.Report(SymptomKind.Stop, topic.Name, $"an erasure does not end: {pending}");
        return false;
    }

    private async Task FollowAsync(TopicModel topic, string pending)
    {
        if (pending.Contains("remote.log.copy.disable=false", StringComparison.Ordinal))
        {
            await Admin.AlterConfigsAsync(topic.Name, new Dictionary<string, string> { ["remote.log.copy.disable"] = "false" });
        }
        else if (CutFile().Match(pending) is { Success: true } cut)
        {
            if (run.Cluster.Running.FirstOrDefault(each => $"{each.Id}" == cut.Groups[1].Value) is not { } node) return;
            try
            {
                node.Disk.DeleteFile(cut.Groups[2].Value);
                node.Disk.FlushFolder(Node.PartitionsFolder);
            }
            catch (LogIOException)
            {
                // The power has failed just now. The next round repeats the deletion.
            }
        }
        else if (pending.Contains("purge", StringComparison.Ordinal))
        {
            var items = (await Admin.ListTrashAsync(topic.Name, default)).Items;
            StoredCopies.BeforePurgeOfTails(run, topic);
            foreach (var item in items.Where(each => each.Entry.ExpiresAtMs > 0)) await Admin.PurgeTrashAsync(item, default);
        }
    }

    /// <summary>Each file as it is, and as a power failure would leave it.</summary>
    private static IEnumerable<(string Path, byte[] Value)> VersionsOfFiles(Node node)
    {
        foreach (var (path, bytes) in node.Disk.Contents())
        {
            yield return ($"{node.Id}:{path}", SharedLogBytes.PayloadOf(path, bytes));
            var flushed = node.Disk.Peek(path, isDurable: true);
            if (bytes.AsSpan().StartsWith(flushed)) continue;
            yield return ($"{node.Id}:{path}, as last flushed,", SharedLogBytes.PayloadOf(path, flushed));
        }
    }

    /// <summary>Searches the raw bytes, which finds delayed records too, and the decoded batches.</summary>
    /// <param name="withTrash">The trash is rewritten only for a caller who waits.</param>
    /// <param name="trashed">The topics in the trash, which keeps the deleted ones as they are.</param>
    private string? FindCopy(Erased erased, Guid? id, bool withTrash, Guid[] trashed)
    {
        var ids = erased.Records.Select(record => record.Content.Id).ToHashSet();
        var former = trashed.Where(it => it != id).Select(it => $"{it:N}").Concat(run.Cluster.Image.HiddenTopics.Select(FolderOf)).ToList();
        return (
            from file in run.Cluster.Nodes.SelectMany(VersionsOfFiles)
                .Concat(run.Cluster.Bucket.Content.Objects.Select(it => (Path: it.Key, it.Value)))
            where !Has(file.Path, "tables/") && !former.Exists(each => Has(file.Path, each))
                && (withTrash || !Has(file.Path, "/trash/"))
            let found = erased.Records.Find(each => each.Content.Value is { } value && file.Value.AsSpan().IndexOf(value) >= 0)?.Content
                ?? ReadRecord.In(MayHaveBatches(file.Path) ? file.Value : []).Find(each => ids.Contains(each.Content.Id))?.Content
            where found is not null
            select $"{file.Path} has {found}").FirstOrDefault();

        static string FolderOf(Cluster.TopicImage topic) => $"/{Storage.PartitionFolder.NameOf(new(topic.StoredName, 0))}/";

        static bool Has(string path, string part) => path.Contains(part, StringComparison.Ordinal);

        static bool MayHaveBatches(string path) => Has(path, ".log") || Has(path, "/segments/") || Has(path, ".chunk") || Has(path, ".tmp");
    }

    /// <summary>A node without a trash keeps what followed a lost sector beside the log.</summary>
    [GeneratedRegex(@"on node (\d+): recovery has cut off (\S+), which")]
    private static partial Regex CutFile();

    /// <param name="Records">Those that were certainly written before the erasure.</param>
    private sealed record Erased(TopicModel Topic, Guid? TopicId, KeyErasure Erasure, List<SentRecord> Records, bool IsAwaited);
}
