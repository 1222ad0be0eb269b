using Akka.Streams;

namespace ActorBroker.Streams.Tasks;

/// <summary>A flow of Akka.Streams between two operators. A task only collects its events; before the task commits, they go through it in batches.</summary>
/// <param name="name">For messages.</param>
/// <param name="run">Makes the flow anew, and gives all that comes out of it.</param>
internal sealed class FlowPassage(string name, int batchMax, Func<IEnumerable<Arrived>, IMaterializer, Task<Outgoing[]>> run)
{
    public int BatchMax => batchMax;

    /// <exception cref="StreamException">The flow fails by an event, and the topology has no dead letters. The task must not commit.</exception>
    public async Task PassAsync(TaskScope scope, FlowEvent[] batch, IMaterializer materializer)
    {
        var first = batch[0];
        scope.Begin();
        (scope.Operator, scope.InHand) = (batch.Length == 1 ? name : $"{name}, by one of {batch.Length} events of which the first is named,", (first.Record.From, first.Record.Offset));
        try
        {
            foreach (var result in await run(batch.Select(each => each.Record), materializer).ConfigureAwait(false))
            {
                scope.Send(result, first.TaskTimeMs);
            }
        }
        catch (Exception cause) when (batch.Length == 1)
        {
            scope.Attempt(first.Record, _ => throw cause);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Which of them was it?
            foreach (var each in batch)
            {
                await PassAsync(scope, [each], materializer).ConfigureAwait(false);
            }
        }
    }
}

/// <summary>An event that waits for a flow.</summary>
/// <param name="Record">With partition and offset of the record that it was made of.</param>
/// <param name="TaskTimeMs">How far the task was then.</param>
internal readonly record struct FlowEvent(FlowPassage Flow, Arrived Record, long TaskTimeMs);
