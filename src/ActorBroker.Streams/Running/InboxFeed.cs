using ActorBroker.Client;
using ActorBroker.Streams.Queries;

namespace ActorBroker.Streams.Running;

/// <summary>Fills the tasks' inboxes from the consumer, and pauses a partition while its inbox is full.</summary>
internal sealed class InboxFeed(Consumer<byte[], byte[]> consumer, TaskTable tasks, MemberReporter reporter) : IAsyncDisposable
{
    /// <summary>The maximum number of records read in an iteration of the worker's loop.</summary>
    private const int RoundMax = 1000;

    /// <summary>The number of buffered records at which a partition is paused.</summary>
    private const int BufferedRecordsMax = 2000;

    private RecordFeed? _feed;

    /// <inheritdoc cref="RecordFeed.RecordAvailable"/>
    public Task RecordAvailable => _feed!.RecordAvailable;

    public void Start() => _feed = new RecordFeed(consumer);

    /// <summary>Stops until the next <see cref="Start"/>, and discards the record that was prefetched.</summary>
    public async ValueTask StopAsync()
    {
        if (_feed is { } feed)
        {
            _feed = null;
            await feed.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Moves the available records into the tasks' inboxes.</summary>
    public async ValueTask<bool> ReadAsync()
    {
        var count = 0;
        for (; count < RoundMax && await _feed!.TryNextAsync().ConfigureAwait(false) is { } record; count++)
        {
            if (tasks.Find(record.TopicPartition) is var (activeTask, inbox))
            {
                reporter.Edges.Read(record.TopicPartition.Topic);
                inbox.Records.Enqueue(activeTask.Task.WithEventTime(InputRecords.Of(record)));
                inbox.Received = record.Offset + 1;
                if (inbox.Records.Count >= BufferedRecordsMax && !inbox.IsPaused)
                {
                    inbox.IsPaused = true;
                    consumer.Pause(inbox.Partition);
                }
            }
        }

        reporter.Count(read: count, written: 0);
        return count > 0;
    }

    public void ResumeIfDrained(Inbox inbox)
    {
        if (inbox.IsPaused && inbox.Records.Count <= BufferedRecordsMax / 2)
        {
            inbox.IsPaused = false;
            consumer.Resume(inbox.Partition);
        }
    }

    public void Resume(ActiveTask activeTask)
    {
        foreach (var inbox in activeTask.Inboxes)
        {
            inbox.IsPaused = false;
        }

        consumer.Resume(activeTask.Partitions);
    }

    public ValueTask DisposeAsync() => StopAsync();
}
