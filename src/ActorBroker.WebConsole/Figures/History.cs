using System.Collections.Concurrent;

namespace ActorBroker.WebConsole.Figures;

/// <summary>The last values of many numbers that are taken at the same moments. One that has been 0 all the time takes no memory.</summary>
/// <remarks>Written by one thread, read by any: the ring has a place more than is shown, which is the one that is being written.</remarks>
/// <param name="seriesMax">Further ones are not kept, until others have ended.</param>
internal sealed class History<TKey>(int seriesMax)
    where TKey : notnull
{
    public const int PointsMax = 180;
    private const int Places = PointsMax + 1;
    private readonly ConcurrentDictionary<TKey, float[]> _series = [];
    private readonly long[] _timesMs = new long[Places];
    private long _count;

    /// <param name="values">What is not among them is 0.</param>
    public void Add(DateTimeOffset time, IEnumerable<(TKey Key, double Value)> values)
    {
        var place = (int)(_count % Places);
        _timesMs[place] = time.ToUnixTimeMilliseconds();
        foreach (var (key, series) in _series)
        {
            series[place] = 0;
            if (!series.AsSpan().ContainsAnyExcept(0f)) _series.TryRemove(key, out _);
        }

        var room = seriesMax - _series.Count;
        foreach (var (key, value) in values.Where(each => each.Value != 0))
        {
            if (_series.TryGetValue(key, out var series)) series[place] = (float)value;
            else if (room-- > 0) _series.GetOrAdd(key, new float[Places])[place] = (float)value;
        }

        Volatile.Write(ref _count, _count + 1);
    }

    /// <summary>The moments that there are now: all that is read through it belongs to the same ones.</summary>
    /// <param name="pointsMax">The newest so many.</param>
    public Window Now(int pointsMax = PointsMax)
    {
        var count = Volatile.Read(ref _count);
        var points = (int)Math.Min(count, pointsMax);
        return new Window(this, [.. Enumerable.Range(0, points).Select(i => (int)((count - points + i) % Places))]);
    }

    internal sealed class Window(History<TKey> history, int[] places)
    {
        /// <summary>Milliseconds since 1970, the oldest first.</summary>
        public long[] Times => [.. places.Select(place => history._timesMs[place])];

        /// <summary>A value for each of <see cref="Times"/>.</summary>
        public float[] Sum(params IEnumerable<TKey> keys)
        {
            var sum = new float[places.Length];
            foreach (var key in keys)
            {
                if (!history._series.TryGetValue(key, out var series)) continue;
                for (var i = 0; i < sum.Length; i++) sum[i] += series[places[i]];
            }

            return sum;
        }
    }
}
