using System.IO.Enumeration;
using ActorBroker.Log;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Steps;

/// <summary>The steps that change a node's files behind its back. All but <c>flip</c> and <c>mend</c> kill a running node first.</summary>
/// <remarks>A path is relative to the data directory, which is <c>.</c> itself. It may have <c>*</c>, and <c>@N</c> at its end selects one
/// of the matching files, counted back from the last, which is 0.</remarks>
internal sealed class FileSteps(ScriptContext run, FaultSteps faults)
{
    private readonly Dictionary<Node, SortedDictionary<string, byte[]>> _snapshots = [];
    private readonly List<(Node Node, string File, int Position, byte Flipped)> _flips = [];

    public static bool IsData(string file) => file.StartsWith(MemoryDisk.Native(Node.DataFolder), StringComparison.Ordinal);

    public static string RelativePathOf(string file) => file[(Node.DataFolder.Length + 1)..].Replace('\\', '/');

    /// <summary>Whether a step's path names this file, or a directory that holds it.</summary>
    public static bool Matches(string path, string file) => IsData(MemoryDisk.Native(file)) && file.Length > Node.DataFolder.Length
        && (FileSystemName.MatchesSimpleExpression(path, RelativePathOf(file))
            || FileSystemName.MatchesSimpleExpression($"{path}/*", RelativePathOf(file)));

    /// <summary>Tells the fault budget of the topics whose only replica takes writes on this node of a larger cluster.</summary>
    public static void NoteSingleReplicas(ScriptContext run, Node node) => run.Budget.TopicsWithoutSpare.UnionWith(
        from topic in run.Topics
        where run.Cluster.Nodes.Length > 1
        where run.Cluster.Image.Partition(topic.Partition) is { Replicas: [var only], MayHaveLostRecords: false } && only == node.Id
        select topic.Name);

    /// <summary>Durably writes these files.</summary>
    public static void Write(Node node, IEnumerable<KeyValuePair<string, byte[]>> files)
    {
        foreach (var (name, bytes) in files)
        {
            node.Disk.CreateFolder(Path.GetDirectoryName(name)!);
            using var file = node.Disk.Open(name);
            file.SetLength(0);
            file.Write(bytes, 0);
            file.Flush();
        }

        node.Disk.FlushFolder("/");
    }

    public void AddTo(Verbs verbs)
    {
        verbs.AddForNodes("snapshot NODES", (node, _) => _snapshots[node] = node.Disk.Contents());
        AddEdit(verbs, "delete", Delete);
        AddEdit(verbs, "empty", (node, path) => Select(node, path).ForEach(file => node.Disk.Shorten(file, 0)));
        AddEdit(verbs, "shorten", (node, path) =>
            Select(node, path).ForEach(file => node.Disk.Shorten(file, node.Disk.Peek(file).Length / 2)));
        AddEdit(verbs, "age", Age);
        verbs.AddForNodes("leave-over NODES PATH", LeaveOver);
        verbs.AddForNodes("reboot NODES", (node, _) =>
        {
            faults.Kill(node);
            Write(node, node.Disk.Contents());
            node.CutPower(CrashKind.LoseUnflushed);
        });
        new MountSteps(run, faults).AddTo(verbs);
        verbs.AddForNodes("flip NODES PATH [batch=N] [byte=N]", (node, step) =>
        {
            run.Budget.LoseData(node, isRollback: false);
            StoredCopies.Inject(run, () => Flip(node, step));
        });
        verbs.AddForNodes("mend NODES", (node, step) =>
        {
            run.SkipIf(_flips.Count == 0, step, "no bit is flipped");
            foreach (var (_, file, at, flipped) in _flips.Where(each => each.Node == node))
            {
                if (node.Disk.Peek(file).Skip(at).Take(1).Contains(flipped)) node.Disk.Corrupt(file, at, [(byte)(flipped ^ 1)]);
            }
        });
    }

    private static List<string> Select(Node node, string path) => Select(node.Disk.Contents().Keys, path);

    private static List<string> Select(IEnumerable<string> files, string path)
    {
        var parts = path.Split('@');
        var matches = files.Where(file => path == "." ? IsData(file) : Matches(parts[0], file));
        return parts.Length == 1 ? [.. matches]
            : ushort.TryParse(parts[1], out var back) ? [.. matches.SkipLast(back).TakeLast(1)]
            : throw new ScriptException($"{path}: a number must follow the @");
    }

    private void AddEdit(Verbs verbs, string verb, Action<Node, string> edit) => verbs.AddForNodes($"{verb} NODES PATH", (node, step) =>
    {
        if (run.SkipIf(verb == "age" && !_snapshots.ContainsKey(node), step, $"node {node.Id} has no snapshot")) return;
        if (verb == "age" && step[1] is ("." or DiskStamps.FileName)) NoteSingleReplicas(run, node);
        faults.Kill(node);
        run.SkipIf(Select(node, step[1]).Count == 0, step, $"node {node.Id} has no such file");
        faults.Heal(node);
        run.Budget.LoseData(node, isRollback: verb == "age", isWhole: step[1] == "." && verb is "age" or "delete");
        run.Budget.HasLostMetadata |= step[1].Split('/')[0] is "." or "metadata";
        if (step[1].StartsWith(WrittenEnds.FolderName, StringComparison.Ordinal)) run.Budget.ChangedNotes.Add(node);
        if (verb == "age" && step[1] is "." or "metadata") run.Budget.OlderJournals.Add(node);
        var taken = StoredCopies.Inject(run, () => edit(node, step[1]));
        if (verb == "age" && step[1] == "." && taken.Any(topic => node.Folders.Contains($"{topic.Partition}")))
        {
            run.Budget.OnLastCopyRestoredOver();
        }

        node.Disk.FlushFolder("/");
    });

    private void Delete(Node node, string path)
    {
        if (path == ".")
        {
            node.Replace();
            _snapshots.Remove(node);
        }
        else
        {
            Select(node, path).ForEach(node.Disk.DeleteFile);
            node.Disk.DeleteFolder($"{Node.DataFolder}/{path}");
        }
    }

    /// <summary>Puts back what the snapshot has. The boot ID stays, as when a volume is restored on a running host.</summary>
    private void Age(Node node, string path)
    {
        Select(node, path).ForEach(node.Disk.DeleteFile);
        node.Disk.DeleteFolder(path == "." ? Node.DataFolder : $"{Node.DataFolder}/{path}");
        PutBack(node, Select(_snapshots[node].Keys, path));
    }

    /// <summary>Adds the snapshot's files that the node has deleted since, as a second <c>rsync</c> without <c>--delete</c> does.</summary>
    private void LeaveOver(Node node, Step step)
    {
        if (run.SkipIf(!_snapshots.ContainsKey(node), step, $"node {node.Id} has no snapshot")) return;
        faults.Kill(node);
        faults.Heal(node);
        List<string> deleted = [.. Select(_snapshots[node].Keys, step[1]).Where(name => !node.Disk.FileExists(name))];
        run.SkipIf(deleted.Count == 0, step, $"node {node.Id} has deleted no such file");
        PutBack(node, deleted);
    }

    private void PutBack(Node node, List<string> names) =>
        Write(node, names.Select(name => KeyValuePair.Create(name, _snapshots[node][name])));

    /// <summary>The batches of a segment, the first sectors of the shared log's needed writes, or else the whole file.</summary>
    private static List<(string File, int Start, int Length)> PartsOf(string file, byte[] bytes)
    {
        List<(string File, int Start, int Length)> parts = [];
        if (file == SharedLogBytes.FilePath)
        {
            parts.AddRange(SharedLogBytes.NeededGroupsIn(bytes).Select(at => (file, at, SharedLogSector.PayloadBytes)));
        }
        else if (IsSegment(file))
        {
            for (var batches = new BatchSequence(bytes, int.MaxValue); batches.MoveNext();)
            {
                parts.Add((file, batches.BytesRead - batches.Current.SizeInBytes, batches.Current.SizeInBytes));
            }
        }

        return parts.Count > 0 || IsSegment(file) || bytes.Length == 0 ? parts : [(file, 0, bytes.Length)];
    }

    private static bool IsSegment(string file) => file != SharedLogBytes.FilePath && file.EndsWith(".log", StringComparison.Ordinal);

    /// <summary>Flips a bit in one batch of the segments, or in the one other file that the path names. By default, it is in the last
    /// byte of the last batch.</summary>
    private void Flip(Node node, Step step)
    {
        var files = Select(node, step[1]);
        var all = files.Where(file => files.Count == 1 || IsSegment(file)).SelectMany(file => PartsOf(file, node.Disk.Peek(file))).ToList();
        if (run.SkipIf(all.Count <= step.Number("batch", 0), step, $"node {node.Id} has {all.Count} batches there")) return;
        var hit = all[^(step.Number("batch", 0) + 1)];
        var at = hit.Start + Math.Min(hit.Length - 1, step.Number("byte", int.MaxValue));
        _flips.Add((node, hit.File, at, (byte)(node.Disk.Peek(hit.File)[at] ^ 1)));
        node.Disk.Corrupt(hit.File, at, [_flips[^1].Flipped]);
    }
}
