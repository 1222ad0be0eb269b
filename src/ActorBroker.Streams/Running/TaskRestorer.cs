using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.Tasks;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>Loads a new task's stores beside the worker's loop, and then starts the task on the loop.</summary>
internal sealed class TaskRestorer(
    Topology topology, BrokerClient client, Consumer<byte[], byte[]> consumer, LocalTables tables, TaskCommitter committer,
    MemberReporter reporter, WorkQueue loop, TimeProvider clock, ILoggingAdapter log)
{
    private long NowMs => (long)clock.GetElapsedTime(0).TotalMilliseconds;

    /// <param name="before">Completes when the stores are free: a task that was just revoked may still be writing to them.</param>
    public async Task RestoreAsync(ActiveTask activeTask, Task before)
    {
        try
        {
            await before.ConfigureAwait(false);
            var startedAt = NowMs;
            var count = await StateRestorer.RestoreAsync(
                client, consumer, activeTask.Task, activeTask.Partitions, (node, committed) => SeedAsync(activeTask, node, committed),
                activeTask.Ended).ConfigureAwait(false);
            _ = loop.RunAsync(() =>
            {
                if (!activeTask.Ended.IsCancellationRequested)
                {
                    activeTask.Task.Begin();
                    activeTask.Clock.MarkActive(activeTask.Task, NowMs);
                    activeTask.IsReady = true;
                    reporter.MarkChanged();
                    consumer.Resume(activeTask.Partitions);
                    log.Info(
                        "{0} processes {1}, after {2} ms; restored {3} records of state", topology.Name,
                        string.Join(", ", activeTask.Partitions),
                        NowMs - startedAt, count);
                }
            });
        }
        catch (PartitionGoneException)
        {
            // The revocation callback will follow.
        }
        catch (Exception failed) when (!activeTask.Ended.IsCancellationRequested)
        {
            loop.Fail(failed);
        }
        catch (Exception) when (activeTask.Ended.IsCancellationRequested)
        {
            // The partitions were revoked.
        }
    }

    /// <inheritdoc cref="TableSeeder.SeedAsync"/>
    private async Task<long> SeedAsync(ActiveTask activeTask, StoreNode node, Offset committed)
    {
        var (earlier, ended) = (default(State.IStateTable), activeTask.Ended);
        await OnLoopAsync(() => earlier = tables.FindEarlier(node, activeTask.Task.Partition)).ConfigureAwait(false);
        var seeder = new TableSeeder(topology, client, activeTask.Task, CommitRowsAsync);
        var count = await seeder.SeedAsync(node, committed, earlier, ended).ConfigureAwait(false);
        await OnLoopAsync(() => tables.DropEarlier(node, activeTask.Task.Partition)).ConfigureAwait(false);
        return count;

        Task OnLoopAsync(Action action) => loop.RunAsync(() =>
        {
            if (!ended.IsCancellationRequested) action();
        }).WaitAsync(ended);

        async Task CommitRowsAsync(Action put)
        {
            for (var isCommitted = false; !isCommitted; ended.ThrowIfCancellationRequested())
            {
                await loop.RunAsync(async () =>
                {
                    if (!ended.IsCancellationRequested)
                    {
                        put();
                        activeTask.IsSeeding = true;
                        isCommitted = await committer.CommitAsync(CancellationToken.None).ConfigureAwait(false);
                        activeTask.IsSeeding = false;
                    }
                }).WaitAsync(ended).ConfigureAwait(false);
            }
        }
    }
}
