using System.Runtime.ExceptionServices;
using Akka.Streams;

namespace ActorBroker.Streams.Tasks;

/// <summary>An Akka.Streams flow between two operators. A task queues the events, and runs them through the flow in batches before it
/// commits.</summary>
/// <param name="name">The operator name, for error messages.</param>
/// <param name="run">Materializes the flow for one batch, and returns its output.</param>
internal sealed class FlowOperator(string name, int batchMax, Func<IEnumerable<InputRecord>, IMaterializer, Task<OutputRecord[]>> run)
{
    public int BatchMax => batchMax;

    /// <exception cref="StreamException">The flow failed on an event, and the topology has no dead-letter topic. The task must not
    /// commit.</exception>
    public async Task PassAsync(TaskContext scope, FlowEvent[] batch, IMaterializer materializer)
    {
        var first = batch[0];
        scope.Begin();
        scope.Operator = batch.Length == 1 ? name : $"{name}, in a batch of {batch.Length} events starting with this record,";
        scope.CurrentRecord = (first.Record.From, first.Record.Offset);
        try
        {
            foreach (var result in await RunAsync(batch, materializer).ConfigureAwait(false))
            {
                scope.Send(result, first.TaskTimeMs);
            }
        }
        catch (Exception cause) when (batch.Length == 1)
        {
            scope.Attempt(first.Record, _ => ExceptionDispatchInfo.Throw(cause));
        }
        catch (Exception cause) when (cause is not (OutOfMemoryException or SerializerFailedException))
        {
            // Retry the events one at a time, to find the one that fails.
            foreach (var each in batch)
            {
                await PassAsync(scope, [each], materializer).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Akka.Streams wraps the exception of a task only if that has failed before its stage awaits it. Errors and dead letters must
    /// not depend on that race.</summary>
    private async Task<OutputRecord[]> RunAsync(FlowEvent[] batch, IMaterializer materializer)
    {
        try
        {
            return await run(batch.Select(each => each.Record), materializer).ConfigureAwait(false);
        }
        catch (AggregateException wrapper) when (wrapper.Flatten().InnerExceptions is [var cause])
        {
            return await Task.FromException<OutputRecord[]>(cause).ConfigureAwait(false);
        }
    }
}

/// <summary>An event queued for a flow.</summary>
/// <param name="Record">The event, with the partition and offset of its source record.</param>
/// <param name="TaskTimeMs">The task's stream time when the event was queued.</param>
internal readonly record struct FlowEvent(FlowOperator Flow, InputRecord Record, long TaskTimeMs);
