using System.Globalization;

namespace ActorBroker.Benchmarks.Ingest;

/// <summary>A process that sends events on many connections as fast as the node responds, and ignores Retry-After.</summary>
internal static class IngestFlood
{
    public const int Connections = 10_000;

    /// <summary>Reads the port, floods it until the next line, and prints the counts of accepted and refused requests.</summary>
    public static async Task<int> RunPeerAsync()
    {
        Console.WriteLine("ready");
        var port = int.Parse(Console.ReadLine()!, CultureInfo.InvariantCulture);
        var request = RawHttp.Post("/v1/track?writeKey=limited", "text/plain", IngestBodies.Event());
        var (accepted, refused, connections) = (0, 0, new List<RawHttp>());
        while (connections.Count < Connections) connections.Add(await RawHttp.ConnectAsync(port));
        var floods = connections.ConvertAll(FloodAsync);
        Console.WriteLine("flooding");
        Console.ReadLine();
        Console.WriteLine($"{accepted} accepted, {refused} refused, {floods.Count(flood => flood.IsCompleted)} connections lost");
        return 0;

        async Task FloodAsync(RawHttp connection)
        {
            while (true)
            {
                var isAccepted = await connection.SendAsync(request) == 200;
                Interlocked.Increment(ref isAccepted ? ref accepted : ref refused);
            }
        }
    }
}
