using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Tests.Support;

namespace ActorBroker.Platform;

/// <summary>One node process and the tool. Each step builds on those before it.</summary>
internal sealed class NodeChecks(Programs programs, string scratch) : IAsyncDisposable
{
    private static readonly string[] Written = Topics.Values("value", 40);
    private static readonly string[] Lines = ["one", "two", "three"];

    private readonly string _data = Path.Combine(scratch, "node");
    private readonly ConcurrentQueue<string> _log = [];
    private Process? _process;
    private Topics _topics = null!;

    public (string, Func<Task>)[] Steps =>
    [
        ("a node starts", StartAsync), ("compaction", CompactAsync), ("retention", ExpireAsync), ("topic deletion", RecreateAsync),
        ("tiering to a folder", TierAsync), ("a file connector follows a rotated file", FollowFileAsync), ("backup", BackUpAsync),
        ("recovery after a kill", RecoverAsync), ("restore", RestoreAsync), ("no file operation has failed", CheckLogAsync),
    ];

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        await File.WriteAllLinesAsync(Path.Combine(scratch, "node.log"), _log);
    }

    private async Task StartAsync()
    {
        string[] arguments =
        [
            "--data", _data, "--kafka-port", "0", "--akka-port", "0", "--http-port", "0",
            "--set", "broker.storage.retention-check-interval=300ms", "--set", "broker.storage.free-bytes-min=0",
            "--set", "broker.storage.free-percent-min=0",
        ];
        var ready = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        _process = programs.Start("actorbroker-node", arguments, readsErrors: true);
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.OutputDataReceived += (_, line) =>
        {
            _log.Enqueue(line.Data ?? "");
            if (line.Data is null) ready.TrySetException(new InvalidOperationException($"The node has ended: {string.Join('\n', _log)}"));
            else if (Regex.Match(line.Data, @"^ready .*kafka=(\S+)") is { Success: true } found) ready.TrySetResult(found.Groups[1].Value);
        };
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
        _topics = new Topics(await ready.Task);
    }

    private async Task KillAsync()
    {
        if (_process is null) return;
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _process = null;
        if (_topics is not null) await _topics.DisposeAsync();
    }

    private async Task CompactAsync()
    {
        await _topics.CreateAsync("compacted", 1, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0.01");
        await WriteUntilCompactedAsync(Written);
    }

    private async Task WriteUntilCompactedAsync(string[] values)
    {
        await _topics.WriteAsync("compacted", values);
        var read = await Eventually.GetAsync(() => _topics.ReadAsync("compacted"), all => all.Length < 15, Programs.Patience);
        Assert.Equal(values[^Topics.Keys..], read[^Topics.Keys..]);
    }

    private async Task ExpireAsync()
    {
        await _topics.CreateAsync("expiring", 1, $"retention.bytes={Topics.SegmentBytes}");
        await _topics.WriteAsync("expiring", Written);
        await Eventually.TrueAsync(() => Topics.SegmentsOf(_data, "expiring").Length <= 3, Programs.Patience);
        var read = await _topics.ReadAsync("expiring");
        Assert.InRange(read.Length, Topics.Keys, Written.Length - 1);
        Assert.Equal(Written[^read.Length..], read);
    }

    private async Task RecreateAsync()
    {
        await _topics.CreateAsync("lines", 1);
        await _topics.WriteAsync("lines", Written[..10]);
        await _topics.Admin.DeleteTopicAsync("lines", Programs.Patience);
        await programs.ToolAsync(_topics.Bootstrap, "trash", "purge", "lines");
        await Eventually.TrueAsync(() => Directory.GetDirectories(Path.Combine(_data, "partitions"), "lines*") is [], Programs.Patience);
        await _topics.CreateAsync("lines", 1);
        await File.WriteAllLinesAsync(Path.Combine(scratch, "lines.txt"), Lines);
        await programs.ToolAsync(_topics.Bootstrap, "produce", "lines", "--file", "lines.txt");
        Assert.Equal(Lines, await _topics.ReadAsync("lines"));
    }

    private async Task TierAsync()
    {
        await _topics.CreateAsync("tiered", 1, "remote.storage.enable=true", "local.retention.bytes=1");
        await _topics.WriteAsync("tiered", Written);
        await Eventually.TrueAsync(() => Topics.SegmentsOf(_data, "tiered").Length <= 2, Programs.Patience);
        Assert.Equal(Written, await _topics.ReadAsync("tiered"));
    }

    private async Task FollowFileAsync()
    {
        var path = Path.Combine(Directory.CreateDirectory(Path.Combine(scratch, "connect")).FullName, "app.log");
        await _topics.CreateAsync("followed", 1);
        await File.WriteAllLinesAsync(path, Lines[..1]);
        await programs.ToolAsync(_topics.Bootstrap, "connect", "files", "--from", "app.log", "--topic", "followed");
        await FollowedAsync(1);

        // An application can append to its file, rotate it and delete it while the connector reads.
        await File.AppendAllLinesAsync(path, Lines[1..2]);
        File.Move(path, $"{path}.1");
        await File.WriteAllLinesAsync(path, Lines[2..]);
        await FollowedAsync(3);
        File.Delete($"{path}.1");
    }

    private async Task FollowedAsync(int count)
    {
        var read = await Eventually.GetAsync(() => _topics.ReadAsync("followed"), all => all.Length >= count, Programs.Patience);
        Assert.Equal(Lines[..count], read);
    }

    /// <summary>The second backup replaces the first one's files and its copy of the compacted topic, and deletes a topic.</summary>
    private async Task BackUpAsync()
    {
        await programs.ToolAsync(_topics.Bootstrap, "backup", "backup");
        await _topics.Admin.DeleteTopicAsync("expiring", Programs.Patience);
        await WriteUntilCompactedAsync(Topics.Values("later", 20));
        await programs.ToolAsync(_topics.Bootstrap, "backup", "backup", "--prune");
    }

    private async Task RecoverAsync()
    {
        await _topics.WriteAsync("lines", Written);
        await KillAsync();

        // The process may be killed in the middle of a write.
        await File.AppendAllBytesAsync(Topics.SegmentsOf(_data, "lines")[^1], new byte[7]);
        await StartAsync();
        Assert.Equal(Lines.Concat(Written), await _topics.ReadAsync("lines"));
        Assert.Equal(Written, await _topics.ReadAsync("tiered"));
        await WriteUntilCompactedAsync(Topics.Values("recovered", 20));
    }

    private async Task RestoreAsync()
    {
        await programs.ToolAsync(_topics.Bootstrap, "restore", "backup", "--topics", "lines,compacted", "--prefix", "old-");
        Assert.Equal(Lines, await programs.ToolAsync(_topics.Bootstrap, "consume", "old-lines", "--format", "%v\\n"));
        Assert.Equal(Topics.Values("later", 20)[^Topics.Keys..], (await _topics.ReadAsync("old-compacted"))[^Topics.Keys..]);
    }

    /// <summary>The node reopens a log after a failed operation, so the other steps could pass in spite of one.</summary>
    private Task CheckLogAsync()
    {
        Assert.DoesNotContain(_log, line => Regex.IsMatch(line, @"\bcannot (rename|delete|open|reopen|create|read|write|flush|list)\b"));
        return Task.CompletedTask;
    }
}
