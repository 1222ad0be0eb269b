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

    /// <summary>No data, but the finding of a <see cref="RecordsUnchecked"/>.</summary>
    Unchecked,
}

/// <summary>Event for the trash's actor, which raises a lasting alarm: a topic takes records without a check that their producer or its
/// consumers may rely on.</summary>
/// <param name="Finding">One line with the remedy. Equal findings share an alarm.</param>
internal sealed record RecordsUnchecked(string Topic, string Finding);

/// <param name="AtMs">Milliseconds since 1970. Unique on its node.</param>
/// <param name="Topic">Empty if it concerns no single topic.</param>
internal sealed record SetAside(SetAsideKind Kind, long AtMs, string Topic, string Reason)
{
    /// <summary>The name of its directory. It carries the kind, so that a damaged note cannot end an alarm.</summary>
    public string Id => string.Create(CultureInfo.InvariantCulture, $"{Kind.ToString().ToLowerInvariant()}-{AtMs}");

    /// <summary>The ID that clients see.</summary>
    public string IdOn(NodeId node) => $"{Id}-{node}";
}

/// <summary>What a node has set aside instead of destroying it.</summary>
/// <remarks>Any thread; every method blocks. <code>
/// trash/set-aside/KIND-TIME/reason.txt    the topic, and on the next line the reason
/// trash/set-aside/KIND-TIME/TOPIC-N/      the partition's files
/// </code></remarks>
internal sealed class SetAsideFolder(ILogFiles files, string dataFolder, TimeProvider clock)
{
    private const string NoteName = "reason.txt";

    private readonly string _root = Path.Combine(dataFolder, RecordDisposal.FolderName, "set-aside");
    private ImmutableList<SetAside> _entries = [];
    private long _lastMs;

    /// <summary>The oldest first.</summary>
    public ImmutableList<SetAside> Entries => Volatile.Read(ref _entries);

    public string PathOf(SetAside entry) => Path.Combine(_root, entry.Id);

    /// <summary>Call it before any other member.</summary>
    public void Load()
    {
        _entries = [.. files.ListFolders(_root).Select(Read).OfType<SetAside>().OrderBy(entry => entry.AtMs)];
        _lastMs = _entries.LastOrDefault()?.AtMs ?? 0;
    }

    /// <summary>Durably creates an entry. An attempt that is repeated after an I/O error gets the same one.</summary>
    public SetAside Add(SetAsideKind kind, string topic, string reason)
    {
        var entry = Entries.Find(each => (each.Kind, each.Reason) == (kind, reason) && files.ListFolders(PathOf(each)).Count == 0);
        if (entry is null)
        {
            // Published first, so that a disk error cannot suppress the alarm.
            entry = new SetAside(kind, NextTime(), topic, reason);
            ImmutableInterlocked.Update(ref _entries, entries => entries.Add(entry));
        }

        files.CreateFolder(PathOf(entry));
        files.Replace(Path.Combine(PathOf(entry), NoteName), Encoding.UTF8.GetBytes($"{topic}\n{reason}\n"));
        Array.ForEach([_root, Path.GetDirectoryName(_root)!, dataFolder], files.FlushFolder);
        return entry;
    }

    /// <summary>Call it when the entry's directory is gone.</summary>
    public void Forget(SetAside entry)
    {
        if (files.FolderExists(_root)) files.FlushFolder(_root);
        ImmutableInterlocked.Update(ref _entries, entries => entries.Remove(entry));
    }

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

        return Encoding.UTF8.GetString(files.ReadAll(Path.Combine(_root, name, NoteName)) ?? []).Split('\n') is [var topic, var reason, ..]
            ? new(kind, atMs, topic.Trim(), reason.Trim())
            : new(kind, atMs, "", $"{name} has lost its {NoteName}");
    }
}
