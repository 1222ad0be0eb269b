using System.CommandLine;
using ActorBroker.Administration.Lineage;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Commands.Records;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Erasure;

/// <summary><c>erase TOPIC KEY…</c></summary>
internal sealed class EraseCommand
{
    public const string Name = "erase";

    private readonly Argument<string> _topic = SharedOptions.Topic();
    private readonly Argument<string[]> _keys = new("KEY") { Description = "One or more keys, as text.", Arity = ArgumentArity.OneOrMore };
    private readonly Option<bool> _hex = OptionFactory.Flag("--hex", "The keys are given in hexadecimal, such as 0000002a.");
    private readonly Option<bool> _wait = OptionFactory.Flag("--wait", "Remove the bytes now, and wait until no node or object has them.");

    public static Command Create(CliIo io)
    {
        var it = new EraseCommand();
        return new Command(Name, "Remove all records of keys for good. The topic needs key.index=true.")
        {
            it._topic, it._keys, it._hex, it._wait,
        }.WithAction(io, it.RunAsync);
    }

    /// <summary>What has read the topic, directly or through other topics, as far as the user may see it.</summary>
    private static async Task<IEnumerable<string>> DownstreamOfAsync(CommandContext context, string topic)
    {
        try
        {
            var schemas = RegistryAccess.SchemaPages(context, null);
            var facts = await new LineageReader(context.Admin, context.ClientAsync, schemas.Invoke, context.Cancellation).ReadAsync();
            return (LineageBuilder.Build(facts, topic)?.Vertices ?? []).Where(vertex => vertex.Downstream > 0)
                .Select(vertex => $"the {(vertex.Kind == VertexKind.ShareGroup ? "share group" : $"{vertex.Kind}".ToLowerInvariant())} "
                    + vertex.Name);
        }
        catch (Exception failure) when (failure is BrokerException or CliException)
        {
            return [$"its readers, which could not be listed: {failure.Message}"];
        }
    }

    private async Task RunAsync(CommandContext context)
    {
        var (topic, texts, waits, ct) = (context.Get(_topic), context.Get(_keys), context.Get(_wait), context.Cancellation);
        if (Array.Find(texts, text => text.StartsWith("--", StringComparison.Ordinal)) is { } option)
        {
            throw new UsageException($"'{option}' is not an option of erase. If it is a key, give it with --hex");
        }

        ReadOnlyMemory<byte>[] keys = [.. texts.Select(text => GetCommand.KeyOf(text, context.Get(_hex)))];
        if (await context.Admin.FindTopicAsync(topic, ct) is null)
        {
            throw new CliException($"topic '{topic}' does not exist, so nothing is erased: see `actorbroker topics list` and `trash list`");
        }

        var erasure = await context.Admin.Keys(topic).EraseManyAsync(keys, ct);
        foreach (var (text, _) in texts.Zip(erasure.Versions).Where(each => each.Second == 0))
        {
            await context.Io.WarnAsync($"key '{TextTable.Printable(text)}' was never written: check its spelling");
        }

        if (waits) await erasure.WaitAsync(new Waiting(context.Io), ct);
        string[] copies = [.. erasure.OtherCopies.Union(await DownstreamOfAsync(context, topic))];
        var state = waits ? "the bytes have left its replicas, objects, caches and trash entries"
            : "reads by key no longer return them, and the removal of the bytes begins within an hour (now with --wait)";
        context.Report(
            $"erased the records of {MessageFormat.Count(erasure.Versions.Count(version => version > 0), "key")} in topic {topic}: {state}",
            new()
            {
                ["topic"] = topic,
                ["versions"] = erasure.Versions.ToJson(version => version),
                ["complete"] = waits,
                ["otherCopies"] = copies.ToJson(copy => copy),
            });
        if (context.IsJson) return;

        context.Output.WriteLine("The erasure does not reach:");
        foreach (var copy in copies) context.Output.WriteLine($"  - {TextTable.Printable(copy)}");
    }

    /// <summary>Unlike <see cref="Progress"/>, it also writes to a script's log, because some waits need an operator.</summary>
    private sealed class Waiting(CliIo io) : IProgress<string>
    {
        public void Report(string value) => io.Error.WriteLine($"waiting: {TextTable.Printable(value)}");
    }
}
