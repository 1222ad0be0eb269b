using System.Runtime.InteropServices;

namespace ActorBroker.Node;

/// <summary>Starts a background collection whenever the process has grown, and returns free native memory to the system.</summary>
/// <remarks>A node promotes so little that .NET can go for an hour without a full collection. Until one runs, it frees neither closed
/// connections and stopped actors, nor their native TLS state, nor unused pooled buffers.</remarks>
internal sealed class MemoryReclaimer : IDisposable
{
    private const long GrowthBytesMin = 2 * 1024 * 1024;

    /// <summary>A larger heap costs more to collect, so it has to grow by this fraction.</summary>
    private const double GrowthFractionMin = 0.01;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);

    private readonly ITimer _timer;
    private readonly MallocTrim? _trim;
    private long _baseline;
    private bool _hasCollected;

    public MemoryReclaimer(TimeProvider clock)
    {
        // Only glibc has it.
        if (NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var address))
        {
            _trim = Marshal.GetDelegateForFunctionPointer<MallocTrim>(address);
        }

        _timer = clock.CreateTimer(_ => OnTick(), null, Interval, Interval);
    }

    private delegate int MallocTrim(nuint padding);

    public void Dispose() => _timer.Dispose();

    private void OnTick()
    {
        if (_hasCollected)
        {
            // One tick after the collection, when its finalizers have freed their native memory.
            _trim?.Invoke(0);
            (_baseline, _hasCollected) = (Environment.WorkingSet, false);
            return;
        }

        var resident = Environment.WorkingSet;
        _baseline = Math.Min(_baseline, resident);
        if (resident - _baseline > Math.Max(GrowthBytesMin, _baseline * GrowthFractionMin))
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            _hasCollected = true;
        }
    }
}
