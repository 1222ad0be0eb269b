using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams.Topologies;

/// <summary>Adds a join of two streams to a topology. It skips null values, and an event with a null key matches nothing.</summary>
internal static class StreamJoin
{
    public static EventStream<TKey, TOut> Add<TKey, TValue, TOther, TOut>(
        string name, EventStream<TKey, TValue> events, EventStream<TKey, TOther> other, JoinWindow window,
        Func<TValue?, TOther?, TOut> join, bool emitsUnmatched, bool emitsOthersUnmatched)
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(window);
        events.CombineWith(other);
        var (topology, subtopology, keys) = (events.Topology, events.Subtopology, events.Key);
        var (value, otherValue) = (events.Value, other.Value);
        var left = topology.AddStore(
            $"{name}-left", subtopology, "join", $"events as {value.Format}, by {keys.Format}", isOrdered: true,
            openMs: window.AfterMs + window.GraceMs);
        var right = topology.AddStore(
            $"{name}-right", subtopology, "join", $"events as {otherValue.Format}, by {keys.Format}", isOrdered: true,
            openMs: window.BeforeMs + window.GraceMs);
        var both = events.Upstream.With(other.Upstream);
        var heldMs = Math.Max(window.AfterMs, emitsOthersUnmatched ? window.BeforeMs : 0) + window.GraceMs;
        var joined = new EventStream<TKey, TOut>(topology, subtopology, keys, emitsUnmatched ? both.DelayedBy(heldMs) : both);
        AddSide(events, emitsUnmatched, one => join(one, default), scope =>
        {
            var (one, another) = GetProcessors(scope);
            return (byte[] key, in Event<TKey, TValue> e) => one.Process(key, e, another);
        });
        AddSide(other, emitsOthersUnmatched, another => join(default, another), scope =>
        {
            var (one, another) = GetProcessors(scope);
            return (byte[] key, in Event<TKey, TOther> e) => another.Process(key, e, one);
        });
        return joined;

        void AddSide<T>(EventStream<TKey, T> side, bool isOuter, Func<T, TOut> alone, Func<TaskContext, TimedStep<TKey, T>> open) =>
            side.AddWithLate(name, open, skipsNullValues: true, !isOuter ? null : scope =>
            {
                var next = joined.Open(scope);
                return (in Event<TKey, T> e) => next(e.With(alone(e.Value)));
            });

        Tuple<JoinProcessor<TKey, TValue, TOther, TOut>, JoinProcessor<TKey, TOther, TValue, TOut>> GetProcessors(TaskContext scope) =>
            scope.GetOrCreate(left, () => Tuple.Create(
            new JoinProcessor<TKey, TValue, TOther, TOut>(
                new(scope, both.DelayMs), scope.Store(left), window, keys, value, join, emitsUnmatched, joined.Open(scope)),
            new JoinProcessor<TKey, TOther, TValue, TOut>(
                new(scope, both.DelayMs), scope.Store(right), window.Mirrored, keys, otherValue, (another, one) => join(one, another),
                emitsOthersUnmatched, joined.Open(scope))));
    }
}
