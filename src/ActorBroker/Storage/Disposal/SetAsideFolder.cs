using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;

namespace ActorBroker.Storage.Disposal;

internal enum SetAsideKind
{
    /// <summary>Records that no recorded decision has deleted. They stay, with an alarm, until an operator purges them.</summary>
    Records,

    /// <summary>The end of a log that a failover has dropped, which was most likely never acknowledged, or an outdated or replaced
    /// log. It expires without an alarm.</summary>
    Tail,

    /// <summary>No data, but the finding that something has gone back in time. It suspends deletions until an operator purges it.</summary>
    Rollback,

    /// <summary>No data, but the finding that a partition has continued although records may be gone, usually unflushed ones.</summary>
    Unflushed,

    /// <summary>No data, but the finding that a topic has stored records without checking them.</summary>
    Unchecked,
}

/// <summary>The offsets of one partition that an entry concerns.</summary>
/// <param name="From">−1 if it is unknown.</param>
/// <param name="End">Exclusive; −1 if all later offsets may be affected.</param>
internal readonly record struct AffectedOffsets(int Partition, long From, long End = -1);

/// <param name="AtMs">Milliseconds since 1970. Unique on its node.</param>
/// <param name="Topic">Empty if it concerns no single topic.</param>
internal sealed record SetAside(SetAsideKind Kind, long AtMs, string Topic, string Reason)
{
    /// <summary>Null if it concerns no single partition, or if release 1.4.0 has stored it.</summary>
    public AffectedOffsets? Offsets { get; init; }

    /// <summary>The name of its directory. It carries the kind, so that a damaged note cannot end an alarm.</summary>
    public string Id => string.Create(CultureInfo.InvariantCulture, $"{Kind.ToString().ToLowerInvariant()}-{AtMs}");

    /// <summary>The ID that clients see.</summary>
    public string IdOn(NodeId node) => $"{Id}-{node}";

    /// <summary>The text that clients see.</summary>
    public string TextOn(NodeId node) =>
        Kind is SetAsideKind.Records or SetAsideKind.Tail ? $"node {node} has set aside {Reason}" : Reason;
}

/// <summary>A node's lasting alarms, the data that it has set aside with them, and what operators have accepted.</summary>
/// <remarks>Any thread; every method blocks. <code>
/// trash/set-aside/KIND-TIME/reason.txt    three lines: the topic, the reason, and optionally PARTITION FROM END
/// trash/set-aside/KIND-TIME/TOPIC-N/      the partition's files
/// trash/set-aside/KEY.accepted            when an operator accepted an entry, a rollback or unknown objects
/// </code></remarks>
internal sealed class SetAsideFolder(ILogFiles files, string dataFolder, TimeProvider clock)
{
    private const string NoteName = "reason.txt", AcceptedSuffix = ".accepted";

    private readonly string _root = Path.Combine(dataFolder, RecordDisposal.FolderName, "set-aside");
    private ImmutableList<SetAside> _entries = [];
    private ImmutableDictionary<string, long> _acceptedAtMs = ImmutableDictionary<string, long>.Empty;
    private long _lastMs;

    /// <summary>The oldest first.</summary>
    public ImmutableList<SetAside> Entries => Volatile.Read(ref _entries);

    /// <summary>The entries that need an operator.</summary>
    public IEnumerable<SetAside> Alarms => Entries.Where(entry => entry.Kind != SetAsideKind.Tail && AcceptedAtMs(entry.Id) is null);

    /// <returns>Milliseconds since 1970; null unless it was accepted.</returns>
    public long? AcceptedAtMs(string key) => Volatile.Read(ref _acceptedAtMs).TryGetValue(key, out var atMs) ? atMs : null;

    public string PathOf(SetAside entry) => Path.Combine(_root, entry.Id);

    /// <summary>Call it before any other member.</summary>
    public void Load()
    {
        _entries = [.. files.ListFolders(_root).Select(Read).OfType<SetAside>().OrderBy(entry => entry.AtMs)];
        _lastMs = _entries.LastOrDefault()?.AtMs ?? 0;
        foreach (var name in files.ListFiles(_root).Where(name => name.EndsWith(AcceptedSuffix, StringComparison.Ordinal)))
        {
            // A damaged file accepts nothing, so its alarm returns.
            if (long.TryParse(files.ReadAll(Path.Combine(_root, name)), CultureInfo.InvariantCulture, out var atMs))
            {
                _acceptedAtMs = _acceptedAtMs.SetItem(name[..^AcceptedSuffix.Length], atMs);
            }
        }
    }

    /// <summary>Durably creates an entry. An attempt that is repeated after an I/O error gets the same one.</summary>
    public SetAside Add(SetAsideKind kind, string topic, string reason, AffectedOffsets? offsets = null)
    {
        var entry = Entries.Find(each => (each.Kind, each.Reason) == (kind, reason) && files.ListFolders(PathOf(each)).Count == 0);
        if (entry is null)
        {
            // Published first, so that a disk error cannot suppress the alarm.
            entry = new SetAside(kind, NextTime(), topic, reason) { Offsets = offsets };
            ImmutableInterlocked.Update(ref _entries, entries => entries.Add(entry));
        }

        files.CreateFolder(PathOf(entry));
        var range = offsets is var (partition, from, end) ? string.Create(CultureInfo.InvariantCulture, $"{partition} {from} {end}\n") : "";
        files.Replace(Path.Combine(PathOf(entry), NoteName), Encoding.UTF8.GetBytes($"{topic}\n{reason}\n{range}"));
        FlushRoot();
        return entry;
    }

    /// <summary>Durably notes that an operator has accepted something now.</summary>
    /// <param name="key">An entry's ID, or another name that is fit for a file.</param>
    public void Accept(string key)
    {
        var nowMs = RetentionTime.Of(clock).NowMs;
        files.CreateFolder(_root);
        files.Replace(Path.Combine(_root, key + AcceptedSuffix), Encoding.UTF8.GetBytes(nowMs.ToString(CultureInfo.InvariantCulture)));
        FlushRoot();
        ImmutableInterlocked.Update(ref _acceptedAtMs, accepted => accepted.SetItem(key, nowMs));
    }

    /// <summary>Call it when the entry's directory is gone.</summary>
    public void Forget(SetAside entry)
    {
        if (ImmutableInterlocked.TryRemove(ref _acceptedAtMs, entry.Id, out _))
        {
            files.DeleteFile(Path.Combine(_root, entry.Id + AcceptedSuffix));
        }

        if (files.FolderExists(_root)) files.FlushFolder(_root);
        ImmutableInterlocked.Update(ref _entries, entries => entries.Remove(entry));
    }

    private static AffectedOffsets? ParseOffsets(string line) =>
        line.Split(' ') is [var first, var second, var third] && int.TryParse(first, CultureInfo.InvariantCulture, out var partition)
        && long.TryParse(second, CultureInfo.InvariantCulture, out var from)
        && long.TryParse(third, CultureInfo.InvariantCulture, out var end)
            ? new(partition, from, end)
            : null;

    private void FlushRoot() => Array.ForEach([_root, Path.GetDirectoryName(_root)!, dataFolder], files.FlushFolder);

    private long NextTime()
    {
        var last = Volatile.Read(ref _lastMs);
        Interlocked.CompareExchange(ref _lastMs, Math.Max(last, RetentionTime.Of(clock).NowMs), last);
        return Interlocked.Increment(ref _lastMs);
    }

    private SetAside? Read(string name)
    {
        if (name.Split('-') is not [var word, var time] || !Enum.TryParse<SetAsideKind>(word, ignoreCase: true, out var kind)
            || !long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var atMs))
        {
            return null;
        }

        var lines = Encoding.UTF8.GetString(files.ReadAll(Path.Combine(_root, name, NoteName)) ?? []).Split('\n');
        return lines is [var topic, var reason, ..]
            ? new(kind, atMs, topic.Trim(), reason.Trim()) { Offsets = ParseOffsets(lines.ElementAtOrDefault(2) ?? "") }
            : new(kind, atMs, "", $"{name} has lost its {NoteName}");
    }
}
