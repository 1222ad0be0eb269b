using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Commands;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages.Connectors;
using VerifyJob = ActorBroker.Connect.Verification.VerifyJob;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect verify</c>. A worker does the comparison, as a temporary connector that stores its progress and results as its
/// offsets.</summary>
internal sealed class ConnectVerifyCommand(CommandContext context, ConnectorCatalog catalog)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Workers report a status every ten seconds.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(1);
    private readonly Progress _progress = new(context.Io);
    private readonly HashSet<string> _printed = [];

    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("NAME") { Description = "Name of a CDC source, a table, or a SQL, MongoDB, Redis or search sink." };
        var keys = OptionFactory.Number(
            "--keys", "How many differing keys to name for each topic or table.", "N", 0, VerifyJob.KeysMax, 20);
        const string Help = "Compare a connector's topics or tables with their source. Exits with 0 only if every row is equal.";
        return new Command("verify", Help) { name, keys }.WithAction(io, async context =>
        {
            var admin = await ConnectorAdmin.OpenAsync(context);
            var connector = await admin.FindAsync(context.Get(name));
            if (connector.Goal != ConnectorGoal.Run) throw new CliException($"{connector} is not running: resume it first");
            var status = (await admin.Catalog.ReadStatusesAsync(context.Cancellation)).GetValueOrDefault(connector.Name);
            if (status is { State: ConnectorState.Failing } && status.Revision == connector.Revision)
            {
                throw new CliException($"{connector} is failing, so it cannot be verified: {status.Error}");
            }

            await new ConnectVerifyCommand(context, admin.Catalog).RunAsync(connector, context.Get(keys));
        });
    }

    private static string Summary(JsonObject result)
    {
        if (result["skipped"] is { } reason) return $"skipped: {reason}";
        if (result["error"] is { } error) return $"NOT VERIFIED: {error}";
        var (different, changing, expired) = ((long)result["different"]!, (long)result["changing"]!, (long)result["expired"]!);
        return $"{MessageFormat.Count((long)result["equal"]!, "row")} equal"
            + (different > 0 ? $", {different} DIFFERENT" : "")
            + (changing > 0 ? $", {changing} NOT COMPARED (they kept changing: try at a quieter time)" : "")
            + (expired > 0 ? $", {expired} NOT COMPARED (the topic's retention has deleted them)" : "");
    }

    private async Task RunAsync(ConnectorDescription connector, long keys)
    {
        Dictionary<string, string> settings = new() { [VerifyJob.ConnectorSetting] = connector.Name, [VerifyJob.KeysSetting] = $"{keys}" };
        var name = $"{VerifyJob.Kind}-{Random.Shared.Next():x8}";
        var job = await catalog.PutAsync(new(name, VerifyJob.Kind, settings), context.Cancellation);
        var hasWorker = true;
        try
        {
            var clock = context.Io.Clock;
            var (lastStatusAt, lastStatus) = (clock.GetTimestamp(), (ConnectorStatus?)null);
            while (!await PrintAsync(job))
            {
                await Task.Delay(PollInterval, clock, context.Cancellation);
                var status = (await catalog.ReadStatusesAsync(context.Cancellation)).GetValueOrDefault(name);
                if (status != lastStatus) (lastStatusAt, lastStatus) = (clock.GetTimestamp(), status);
                if (status is { State: ConnectorState.Failing, Failures: > 2 }) throw Failed(status.Error);
                if (clock.GetElapsedTime(lastStatusAt) < (lastStatus is not null ? SilenceMax : context.Admin.Options.RequestTimeout))
                {
                    continue;
                }

                hasWorker = false;
                throw Failed("no worker responds: is one running?");
            }
        }
        finally
        {
            // The job is deleted even after Ctrl-C, so the cleanup has its own token. The worker stops the job and then deletes the
            // job's offsets.
            using var limit = new CancellationTokenSource(context.Admin.Options.RequestTimeout, context.Io.Clock);
            if (hasWorker) await catalog.PutAsync(job with { Goal = ConnectorGoal.Delete }, limit.Token);
            else await catalog.ForgetAsync(job, limit.Token);
        }

        if (_printed.Count == 0) throw Failed("it has no topic or table yet");

        CliException Failed(string? reason) => new($"connector {connector.Name} is not verified: {reason}");
    }

    /// <returns>Whether the job is done.</returns>
    private async Task<bool> PrintAsync(ConnectorDescription job)
    {
        var offsets = await catalog.ReadStateAsync(job, ct: context.Cancellation);
        foreach (var (_, json) in offsets.EntriesOf(VerifyJob.Results))
        {
            // A job that has moved to another worker repeats its results.
            var result = JsonNode.Parse(json!)!.AsObject();
            if (_printed.Add($"{result["copy"]} {result["source"]} {result["error"]}")) Print(result);
        }

        await context.Output.FlushAsync(context.Cancellation);
        if (offsets[VerifyJob.Error] is { } error)
        {
            throw new CliException($"connector {job.Settings[VerifyJob.ConnectorSetting]} is not verified: {error}");
        }

        if (offsets[VerifyJob.IsDone]) return true;
        if (offsets[VerifyJob.Step] is { } step) _progress.Report(step);
        return false;
    }

    private void Print(JsonObject result)
    {
        var (different, keys) = ((long)result["different"]!, result["keys"]!.AsArray());
        var uncompared = (long)result["changing"]! + (long)result["expired"]!;
        if (different + uncompared > 0 || result["error"] is not null) context.ExitCode = CommandLine.Failed;
        context.Report($"{result["copy"]} against {result["source"]}: {Summary(result)}", result);
        if (context.IsJson) return;
        foreach (var each in keys) context.Output.WriteLine($"  {each!["key"]}  {each["problem"]}");
        if (different > keys.Count) context.Output.WriteLine($"  and {different - keys.Count} more (--keys)");
    }
}
