using System.Buffers.Binary;
using ActorBroker.Log;

namespace ActorBroker.Simulation.Workload;

public sealed class LogBytesTests
{
    /// <summary>One producer has markers at the offsets 0 and 1. The second replica has one of them with another number or time.</summary>
    [Theory]
    [InlineData(0, 0, true, true)]
    [InlineData(1, 1, true, false)]
    [InlineData(1, 1, false, true)]
    [InlineData(0, 1, true, false)]
    [InlineData(0, 1, false, false)]
    public void Only_a_lost_marker_may_differ_and_the_latest_keeps_its_number(int changed, int lost, bool lacksNumber, bool areSame)
    {
        byte[][] original = [Marker(0, number: 1, timeMs: 10), Marker(1, number: 2, timeMs: 10)];
        byte[][] rewritten = [.. original];
        rewritten[changed] = Marker(changed, lacksNumber ? -1 : changed + 1, timeMs: 20);

        byte[][] replicas = [[.. original[0], .. original[1]], [.. rewritten[0], .. rewritten[1]]];

        Assert.Equal(areSame, LogBytes.AreSame(replicas, wasGivenUp: offset => offset == lost));
    }

    private static byte[] Marker(long offset, long number, long timeMs)
    {
        var marker = ControlRecord.EndMarker(ControlType.Abort, 7, 0, 0, timeMs, number);
        BinaryPrimitives.WriteInt64BigEndian(marker, offset);
        return marker;
    }
}
