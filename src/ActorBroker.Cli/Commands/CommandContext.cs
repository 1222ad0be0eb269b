using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands;

/// <summary>The arguments, clients and output of a running command.</summary>
internal sealed class CommandContext : IDisposable
{
    private JsonLines? _json;
    private Task<BrokerClient>? _client;

    public CommandContext(ParseResult parsed, CliIo io, bool isOffline, CancellationToken cancellation)
    {
        Parsed = parsed;
        Io = io;
        Cancellation = cancellation;
        Output = new ByteOutput(io.Output) { Palette = io.OutputPalette, ClusterOptions = ClusterOptions.Of(parsed) };
        var (security, brokers) = ClientConfigFile.Read(isOffline ? "" : parsed.GetValue(SharedOptions.ClientConfig), io.Error);
        var isExplicit = parsed.GetResult(SharedOptions.Bootstrap) is { Implicit: false };
        Admin = new BrokerAdmin(
            new AdminOptions(BootstrapAddresses.Parse(isExplicit || brokers is null ? parsed.GetValue(SharedOptions.Bootstrap)! : brokers))
            {
                ClientId = HungDiskNames.ToolClientId,
                Security = security,
                RequestTimeout = TimeSpan.FromSeconds(parsed.GetValue(SharedOptions.Timeout)),

                // A fraction of the timeout, so that the other bootstrap addresses can be tried.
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

    /// <summary>Set by a command that completes normally but has a negative result, such as a failed check.</summary>
    public int ExitCode { get; set; } = CommandLine.Ok;

    /// <summary>Ctrl-C.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>The client for producing and consuming. Call this early, so that its startup overlaps with other requests.</summary>
    public Task<BrokerClient> ClientAsync() => _client ??= ClientSystem.StartAsync(Admin.Options);

    public T Get<T>(Option<T> option) => Parsed.GetValue(option)!;

    public T Get<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    /// <summary>Prints a result as a sentence, or as an object with <c>--json</c>.</summary>
    public void Report(string sentence, JsonObject json)
    {
        if (IsJson) Json.Write(json);
        else Output.WriteAdvice(sentence);
    }

    /// <summary>Prints items as a table, or as one object per line with <c>--json</c>.</summary>
    public void List<T>(TextTable table, IEnumerable<T> items, Func<T, JsonObject> toJson)
    {
        if (!IsJson) table.WriteTo(Output);
        else foreach (var item in items) Json.Write(toJson(item));
    }

    public void Dispose()
    {
        if (_client is not null) _ = EndAsync(_client);    // not awaited: nothing depends on a clean shutdown
        Admin.Dispose();
        _json?.Dispose();
    }

    private static async Task EndAsync(Task<BrokerClient> client) => await (await client).System.Terminate();
}
