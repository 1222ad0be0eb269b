using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands;

/// <summary>What a command works with while it runs.</summary>
internal sealed class CommandContext : IDisposable
{
    private JsonLines? _json;
    private Task<BrokerClient>? _client;

    public CommandContext(ParseResult parsed, CliIo io, bool isOffline, CancellationToken cancellation)
    {
        Parsed = parsed;
        Io = io;
        Cancellation = cancellation;
        Output = new ByteOutput(io.Output) { Palette = io.OutputPalette };
        var (security, brokers) = ClientConfigFile.Read(isOffline ? "" : parsed.GetValue(SharedOptions.ClientConfig), io.Error);
        var isSaid = parsed.GetResult(SharedOptions.Bootstrap) is { Implicit: false };
        Admin = new BrokerAdmin(new AdminOptions(BootstrapAddresses.Parse(isSaid || brokers is null ? parsed.GetValue(SharedOptions.Bootstrap)! : brokers))
        {
            ClientId = CommandLine.Name,
            Security = security,
            RequestTimeout = TimeSpan.FromSeconds(parsed.GetValue(SharedOptions.Timeout)),

            // Only a part of the timeout, so that the other bootstrap addresses get their turn.
            ConnectTimeout = TimeSpan.FromSeconds(Math.Max(5, parsed.GetValue(SharedOptions.Timeout) / 6)),
            WaitsForBrokers = false,
            Clock = io.Clock,
        });
    }

    public ParseResult Parsed { get; }

    public CliIo Io { get; }

    public BrokerAdmin Admin { get; }

    public ByteOutput Output { get; }

    public JsonLines Json => _json ??= new JsonLines(Output);

    public bool IsJson => Parsed.GetValue(SharedOptions.Json);

    /// <summary>For a command that has done its work, and whose answer is no.</summary>
    public int ExitCode { get; set; } = CommandLine.Ok;

    /// <summary>Ctrl-C.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>For commands that move records. Ask for it early: it takes a moment, which other questions can use.</summary>
    public Task<BrokerClient> ClientAsync() => _client ??= ClientSystem.StartAsync(Admin.Options);

    public T Get<T>(Option<T> option) => Parsed.GetValue(option)!;

    public T Get<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    /// <summary>Tells what was done, as a sentence for people or an object for scripts.</summary>
    public void Report(string sentence, JsonObject json)
    {
        if (IsJson) Json.Write(json);
        else Output.WriteLine(sentence);
    }

    /// <summary>Tells what there is, as a table for people or an object a line for scripts.</summary>
    public void List<T>(TextTable table, IEnumerable<T> items, Func<T, JsonObject> toJson)
    {
        if (!IsJson) table.WriteTo(Output);
        else foreach (var item in items) Json.Write(toJson(item));
    }

    public void Dispose()
    {
        if (_client is not null) _ = EndAsync(_client);    // nothing is left to do: the program need not wait for it
        Admin.Dispose();
        _json?.Dispose();
    }

    private static async Task EndAsync(Task<BrokerClient> client) => await (await client).System.Terminate();
}
