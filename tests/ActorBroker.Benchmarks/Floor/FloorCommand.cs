using System.Net.Sockets;

namespace ActorBroker.Benchmarks.Floor;

/// <summary><c>floor PORT</c> runs a <see cref="FloorServer"/>, and <c>floor PORT NODE</c> a <see cref="FloorNode"/>. Both are minimal
/// brokers that give a lower bound (the floor) for the cost of a produce request.</summary>
internal static class FloorCommand
{
    private const int PortMax = ushort.MaxValue + 1 - FloorNode.Ports;

    /// <returns>Exit code 2 for wrong arguments, and 1 for other errors. Without an error, the method never returns.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        if (args is not ([_] or [_, "0" or "1" or "2"]) || !int.TryParse(args[0], out var port) || port is < 1 or > PortMax)
        {
            await Console.Error.WriteLineAsync($"usage: ActorBroker.Benchmarks floor PORT [0|1|2], with a port from 1 to {PortMax}");
            return 2;
        }

        try
        {
            return args is [_, [var digit]] ? new FloorNode(port, digit - '0').Run() : await FloorServer.RunAsync(port);
        }
        catch (SocketException cause)
        {
            await Console.Error.WriteLineAsync(args is [_]
                ? $"error: port {port}: {cause.Message}"
                : $"error: {cause.Message}: the nodes 0, 1 and 2 must all run, and need the ports {port} to {port + FloorNode.Ports - 1}");
            return 1;
        }
        catch (NotSupportedException cause)
        {
            await Console.Error.WriteLineAsync($"error: {cause.Message}");
            return 1;
        }
    }
}
