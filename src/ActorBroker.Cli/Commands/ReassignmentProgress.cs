using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands;

/// <summary>Shows the status of a command that waits for reassignments, and says so if they wait for disk space.</summary>
internal sealed class ReassignmentProgress(CommandContext context)
{
    /// <summary>A node's metrics list all its replicas, so they are read less often than the status.</summary>
    private static readonly TimeSpan SpaceCheckInterval = TimeSpan.FromSeconds(5);

    private readonly Backoff _backoff = new(context.Io.Clock, Timeout.InfiniteTimeSpan);
    private readonly Progress _progress = new(context.Io);
    private long _checkedAt = context.Io.Clock.GetTimestamp();
    private bool _isWaitingForSpace;

    public async Task WaitAsync(string status)
    {
        _progress.Report(status);
        if (context.Io.Clock.GetElapsedTime(_checkedAt) >= SpaceCheckInterval)
        {
            var wait = await ReadSpaceWaitAsync();
            if (wait is not null && !_isWaitingForSpace) await context.Io.WarnAsync($"{wait}. Free disk space, or add a node");
            (_isWaitingForSpace, _checkedAt) = (wait is not null, context.Io.Clock.GetTimestamp());
        }

        await _backoff.WaitAsync(context.Cancellation);
    }

    private async Task<string?> ReadSpaceWaitAsync()
    {
        var cluster = await context.Admin.DescribeClusterAsync(ct: context.Cancellation).OrNullAsync();
        if (cluster is null || cluster.Controller == NodeId.None) return null;
        var metrics = await context.Admin.DescribeMetricsAsync(cluster.Controller, ct: context.Cancellation).OrNullAsync();
        return metrics?.Notices.FirstOrDefault(notice => notice.Kind == DiskNames.NoRoom).Text;
    }
}
