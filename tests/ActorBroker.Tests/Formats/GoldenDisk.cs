using ActorBroker.Testing;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Formats;

/// <summary>Adds every file of a disk to a golden file, so that a new kind of file is noticed too.</summary>
internal sealed class GoldenDisk(GoldenFile golden)
{
    public const long NowMs = 1_700_000_000_000;

    private SortedDictionary<string, byte[]> _before = [];

    public MemoryDisk Files { get; } = new() { Clock = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(NowMs)) };

    /// <summary>Adds the files that have changed since the previous step.</summary>
    public void AddChanges(string step)
    {
        var now = Files.Contents();
        var changed = now.Where(file => !_before.TryGetValue(file.Key, out var old) || !old.SequenceEqual(file.Value))
            .Select(file => (Path: file.Key.Replace('\\', '/'), file.Value));
        foreach (var (path, bytes) in changed.OrderBy(file => file.Path, StringComparer.Ordinal)) golden.Add($"{step}, {path}", bytes);
        _before = now;
    }
}
