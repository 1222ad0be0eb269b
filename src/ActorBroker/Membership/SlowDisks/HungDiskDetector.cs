namespace ActorBroker.Membership.SlowDisks;

/// <summary>Decides from an unanswered <see cref="DiskProbe"/> whether this node leaves its partitions to the other nodes.</summary>
/// <remarks>It counts ticks of a second and reads no clock, so a pause of the whole process is no stall.</remarks>
internal sealed class HungDiskDetector
{
    private const int HungTicks = 4;

    /// <summary>A stall that ends sooner shows a disk that is only overloaded. Its next stalls may then last this long.</summary>
    private const int OverloadTicks = 15;
    private const int OverloadMemoryTicks = 600;

    /// <summary>A single node probes only for its health check.</summary>
    private const int SingleNodeProbeTicks = 10;

    private long _now;
    private long? _probedAt;
    private long _responsiveFrom;
    private long _overloadedUntil;

    /// <summary>The disk hangs, and the other nodes can do without this one. It lasts until the disk responds.</summary>
    public bool IsWithdrawn { get; private set; }

    /// <summary>Whether to tell the operator, even if no other node can take over.</summary>
    public bool IsHung => IsWithdrawn || StalledTicks >= OverloadTicks;

    /// <summary>No recent probe was late. After a stall of all disks, the last one to recover thus gets its full time again.</summary>
    public bool IsResponsive => _now >= _responsiveFrom;

    public bool NeedsReports => StalledTicks >= HungTicks / 2;

    private long StalledTicks => _now - _probedAt ?? 0;

    /// <param name="nodes">In the cluster, including this one.</param>
    /// <param name="responsivePeers">The other nodes that report <see cref="IsResponsive"/>.</param>
    /// <returns>Whether to send a probe.</returns>
    public bool OnTick(int nodes, int responsivePeers)
    {
        _now++;
        if (_probedAt is null)
        {
            _probedAt = nodes > 1 || _now % SingleNodeProbeTicks == 0 ? _now : null;
            return _probedAt is not null;
        }

        _responsiveFrom = _now + HungTicks;
        IsWithdrawn |= StalledTicks >= (_now < _overloadedUntil ? OverloadTicks : HungTicks) && 2 * responsivePeers > nodes;
        return false;
    }

    public void OnResponse()
    {
        _overloadedUntil = StalledTicks is >= HungTicks and < OverloadTicks ? _now + OverloadMemoryTicks : _overloadedUntil;
        (_probedAt, IsWithdrawn) = (null, false);
    }
}
