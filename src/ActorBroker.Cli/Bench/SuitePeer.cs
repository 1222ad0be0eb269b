using System.Globalization;
using ActorBroker.Cli.Input;
using ActorBroker.Client;

namespace ActorBroker.Cli.Bench;

/// <summary>A broker that the suite measures.</summary>
/// <param name="Name">The heading of its column.</param>
/// <param name="Processes">Its nodes on this machine, if they were named.</param>
internal sealed record SuitePeer(string Name, BrokerAdmin Admin, IReadOnlyList<BrokerProcess> Processes) : IDisposable
{
    /// <summary>Reads <c>NAME=HOST:PORT[,HOST:PORT…]</c>, followed by <c>,PID</c> or <c>,PID+PID</c> for nodes on this machine.</summary>
    /// <exception cref="UsageException">The text has another format.</exception>
    /// <exception cref="CliException">The process cannot be read.</exception>
    public static SuitePeer Parse(string text, AdminOptions options)
    {
        var parts = text.Split('=', 2);
        if (parts is not [{ Length: > 0 } name, { Length: > 0 } rest]) throw Wrong();
        var comma = rest.LastIndexOf(',');
        int[] ids = [];
        if (comma >= 0 && !rest.AsSpan(comma).Contains(':'))
        {
            ids = [.. rest[(comma + 1)..].Split('+').Select(IdOf).Distinct()];
            rest = rest[..comma];
        }

        var addresses = BootstrapAddresses.Parse(rest, $"--peer {name}:");
        BrokerProcess[] processes = [.. ids.Select(id => BrokerProcess.Open(id, $"--peer {name}: process"))];
        return new SuitePeer(name, new BrokerAdmin(options with { ContactPoints = addresses }), processes);

        int IdOf(string digits) => int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : throw Wrong();

        UsageException Wrong() =>
            new($"--peer '{text}' is not NAME=HOST:PORT, or NAME=HOST:PORT,PID[+PID...] for a broker or cluster on this machine");
    }

    public void Dispose() => Admin.Dispose();
}
