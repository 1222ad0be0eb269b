using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Util;

namespace ActorBroker.Persistence.Queries;

/// <summary>Runs a query for each materialization, and releases its consumer however the stream ends.</summary>
internal static class QuerySource
{
    /// <summary>It reads one item ahead, to complete without further demand. A failure passes the buffer as an item, because it would
    /// otherwise overtake the last event.</summary>
    public static Source<T, NotUsed> Of<T>(Func<CancellationToken, IAsyncEnumerable<T>> query) =>
        Source.UnfoldResourceAsync<Try<T>, Cursor<T>>(
            () => Task.FromResult(new Cursor<T>(query)),
            cursor => cursor.NextAsync(),
            async cursor =>
            {
                await cursor.DisposeAsync().ConfigureAwait(false);
                return Done.Instance;
            })
            .Buffer(1, OverflowStrategy.Backpressure)
            .Select(item => item.Get());

    private sealed class Cursor<T> : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly IAsyncEnumerator<T> _items;
        private Task _reading = Task.CompletedTask;

        public Cursor(Func<CancellationToken, IAsyncEnumerable<T>> query) => _items = query(_stop.Token).GetAsyncEnumerator();

        public Task<Option<Try<T>>> NextAsync()
        {
            var reading = ReadAsync();
            _reading = reading;
            return reading;
        }

        /// <summary>An enumerator cannot be disposed during a read, so that is cancelled first.</summary>
        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _items.DisposeAsync().ConfigureAwait(false);
            _stop.Dispose();
        }

        private async Task<Option<Try<T>>> ReadAsync()
        {
            try
            {
                return await _items.MoveNextAsync().ConfigureAwait(false) ? new Try<T>(_items.Current) : Option<Try<T>>.None;
            }
            catch (Exception failure)
            {
                return new Try<T>(failure);
            }
        }
    }
}
