using System.CommandLine;
using System.Text;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Log;

namespace ActorBroker.Cli.Commands.Records;

/// <summary><c>get TOPIC KEY</c></summary>
internal sealed class GetCommand
{
    private readonly Argument<string> _topic = SharedOptions.Topic();
    private readonly Argument<string> _key = new("KEY") { Description = "The key, as `consume --decode` prints it." };
    private readonly Option<bool> _history = OptionFactory.Flag("--history", "Print all its records, oldest first, each with its version.");
    private readonly Option<long?> _from = OptionFactory.Number(
        "--from-version", "Print the history from this version on. The first record has version 1.", "N", 1, long.MaxValue);
    private readonly Option<bool> _hex = OptionFactory.Flag("--hex", "The key is given in hexadecimal, such as 0000002a.");
    private readonly Option<bool> _decode = OptionFactory.Flag("--decode", "Print Avro, Protobuf and JSON Schema values as JSON.");
    private readonly Option<string?> _registry = RegistryAccess.UrlOption();

    public static Command Create(CliIo io)
    {
        var it = new GetCommand();
        return new Command("get", "Print the latest value of a key, or its history. The topic needs key.index=true.")
        {
            it._topic, it._key, it._history, it._from, it._hex, it._decode, it._registry,
        }.WithAction(io, it.RunAsync);
    }

    private async Task RunAsync(CommandContext context)
    {
        var (topic, key, ct) = (context.Get(_topic), KeyOf(context.Get(_key), context.Get(_hex)), context.Cancellation);
        await context.Admin.VisibleTopicAsync(topic, ct);
        var keys = context.Admin.Keys(topic);
        var stored = context.Get(_hex) || await keys.GetVersionAsync(key, ct) > 0 ? key : await EncodedAsync(context, keys, key) ?? key;
        var decoder = context.Get(_decode) || context.Get(_registry) is not null
            ? new RecordDecoder(context, context.Get(_registry))
            : null;
        var json = new RecordJson(topic, context.Json);
        var (isHistory, count) = (context.Get(_history) || context.Get(_from) is not null, 0L);
        if (isHistory)
        {
            await foreach (var record in keys.HistoryAsync(stored, context.Get(_from) ?? 1, ct)) await PrintAsync(record);
        }
        else if (await keys.GetAsync(stored, ct) is { Value: not null } latest)
        {
            await PrintAsync(latest);
        }

        if (count == 0)
        {
            var page = await keys.GetLatestAsync(stored, ct);
            var (version, subject) = (page.Version, $"key '{context.Get(_key)}' of topic {topic}");
            throw new CliException(
                version == 0 ? $"{subject} has no records"
                : page.ErasedVersion == version ? $"{subject} was erased, and its version is {version}"
                : isHistory ? $"{subject} has no records from version {context.Get(_from) ?? 1} on; its version is {version}"
                : $"{subject} has no value: it was deleted or has expired, and its version is {version}");
        }

        async Task PrintAsync(KeyRecord record)
        {
            count++;
            if (decoder is not null) record = await decoder.DecodeAsync(record);
            if (context.IsJson) json.Write(key, record);
            else PrintLine(context.Output, isHistory ? record.Version : null, record.Value?.ToArray());
            if (decoder is not null) await decoder.ReportAsync();
            if (context.Output.ShouldFlush) await context.Output.FlushAsync(ct);
        }
    }

    private async Task<byte[]?> EncodedAsync(CommandContext context, KeyStore keys, byte[] text)
    {
        var encodings = await new KeyLookup(context, context.Get(_registry)).EncodingsAsync(keys.Topic, text);
        return await KeyEncodings.LastWrittenAsync(keys, encodings, context.Cancellation);
    }

    private static void PrintLine(ByteOutput output, long? version, NullableBytes value)
    {
        if (version is { } number)
        {
            output.Write(number);
            output.Write("\t"u8);
        }

        output.Write(value.IsNull ? "null"u8 : value.Span);
        output.Write("\n"u8);
    }

    public static byte[] KeyOf(string text, bool isHex)
    {
        try
        {
            return isHex ? Convert.FromHexString(text) : Encoding.UTF8.GetBytes(text);
        }
        catch (FormatException)
        {
            throw new UsageException($"'{text}' is not hexadecimal: with --hex, write pairs of 0 to 9 and a to f");
        }
    }
}
