using System.CommandLine;
using System.Text;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Cli.DeadLetters;

/// <summary><c>dead-letters replay NAME [ID…]</c></summary>
internal sealed class DeadLettersReplayCommand
{
    private const int ValueBytesMax = 100 * ByteSizes.MiB;
    private readonly Argument<string> _name = DeadLetterOptions.Name(ArgumentArity.ExactlyOne);
    private readonly Argument<string[]> _ids = new(
        "ID")
    { Description = "PARTITION@OFFSET of dead letters, as shown by list.", Arity = ArgumentArity.ZeroOrMore };
    private readonly DeadLetterOptions _selection = new();
    private readonly Option<bool> _all = OptionFactory.Flag("--all", "All dead letters that have not been replayed.");
    private readonly Option<string?> _to = OptionFactory.Text(
        "--to", "Target topic, visible to all its consumers. Default: a group's retry topic, or else each one's own topic.", "TOPIC");
    private readonly Option<string?> _key = OptionFactory.Text("--set-key", "Replace the key of a single dead letter.", "KEY");
    private readonly Option<string?> _value = OptionFactory.Text("--set-value", "Replace the value of a single dead letter.", "VALUE");
    private readonly Option<string?> _valueFile = OptionFactory.Text(
        "--set-value-from", "Replace the value with this file's contents; - is standard input.", "FILE");
    private readonly Option<string[]> _headers = OptionFactory.Many(
        "--set-header", "Replace a header of a single dead letter; NAME= removes it.", "NAME=VALUE");

    public static Command Create(CliIo io)
    {
        var it = new DeadLettersReplayCommand();
        return new Command("replay", "Replay dead letters, optionally edited.")
        {
            it._name, it._ids, it._all, it._selection.Reason, it._selection.Key, it._selection.Since, it._selection.Replayed, it._to,
            it._key, it._value, it._valueFile, it._headers, Confirmation.Yes,
        }.WithAction(io, it.RunAsync);
    }

    private async Task RunAsync(CommandContext context)
    {
        DeadLetterId[] ids = [.. (context.Get(_ids) ?? []).Select(DeadLetterOptions.IdOf).Distinct()];
        var filter = _selection.Filter(context);
        var isNarrowed = filter with { WithReplayed = false } != new DeadLetterFilter();
        var isEdited = (context.Get(_key) ?? context.Get(_value) ?? context.Get(_valueFile)) is not null
            || context.Get(_headers) is [_, ..];
        if (ids.Length > 0 == (isNarrowed || context.Get(_all)))
        {
            throw new UsageException("no dead letters selected: give either their ids, or --all, --reason, --key or --since");
        }

        if (isEdited && ids.Length != 1) throw new UsageException("dead letters are edited one at a time: give one id");
        if (context.Get(_value) is not null && context.Get(_valueFile) is not null)
        {
            throw new UsageException("--set-value and --set-value-from: give one of them");
        }

        if (OptionFactory.Pairs(_headers.Name, context.Get(_headers)).Select(header => header.Key)
            .FirstOrDefault(name => !TextHeaders.IsApplicationHeader(new RecordHeader(name, null))) is { } taken)
        {
            throw new UsageException(
                $"--set-header {taken}: a dead letter is replayed at once, and without the delay, retry and dead-letter headers");
        }

        var topic = await DeadLetterOptions.TopicAsync(context, context.Get(_name));
        var to = await TargetAsync(context, topic);
        if (ids is [] && await context.Admin.HasDatabaseChangesAsync(topic, context.Cancellation))
        {
            throw new CliException($"{topic} has changes of a database, and a replay would undo later changes of their rows: read the "
                + "table again with `actorbroker connect snapshot NAME TABLE`, or give the IDs of those that are safe to replay");
        }

        DeadLetter? edited = null;
        foreach (var id in ids)
        {
            var letter = await DeadLettersShowCommand.FindAsync(context, topic, id);
            if (letter.IsReplayed && !filter.WithReplayed)
            {
                throw new CliException($"dead letter {id} was replayed before, so nothing was replayed: use --replayed to replay it again");
            }

            if (isEdited) edited = await EditedAsync(context, letter);
        }

        var run = new ReplayRun(context, topic, filter with { Ids = ids.Length > 0 ? ids : null }, to);
        var target = await run.ConfirmAsync();
        await (edited is null ? run.ReplayAsync() : run.ReplayAsync(edited));
        context.Report(
            $"replayed {MessageFormat.Count(run.Count, "dead letter")} of {topic} to {target}",
            new() { ["topic"] = topic, ["to"] = to, ["replayed"] = run.Count });
    }

    /// <returns>Null if the dead letters return to their own topics.</returns>
    private async Task<string?> TargetAsync(CommandContext context, string topic) =>
        (context.Get(_to) ?? DeadLetterAdmin.ReplayTopicOf(topic)) is not { } to ? null
        : to == topic ? throw new UsageException($"--to {to} is the dead-letter topic itself: name another topic")
        : (await context.Admin.TopicAsync(to, context.Cancellation)).Name;

    private async Task<DeadLetter> EditedAsync(CommandContext context, DeadLetter letter)
    {
        var headers = OptionFactory.Pairs(_headers.Name, context.Get(_headers));
        return letter with
        {
            Key = context.Get(_key) is { } key ? Encoding.UTF8.GetBytes(key) : letter.Key,
            Value = context.Get(_value) is { } value ? Encoding.UTF8.GetBytes(value)
                : context.Get(_valueFile) is { } file ? await ReadAsync(context, file)
                : letter.Value,
            Headers =
            [
                .. letter.Headers.Where(old => headers.All(header => header.Key != old.Key)),
                .. headers.Where(header => header.Value.Length > 0)
                    .Select(header => new RecordHeader(header.Key, Encoding.UTF8.GetBytes(header.Value))),
            ],
        };
    }

    private static async Task<byte[]> ReadAsync(CommandContext context, string path)
    {
        await using var file = path == "-" ? null : File.OpenRead(path);
        using var bytes = new MemoryStream();
        var piece = new byte[64 * ByteSizes.KiB];
        while (await (file ?? context.Io.Input).ReadAsync(piece, context.Cancellation) is > 0 and var count)
        {
            bytes.Write(piece, 0, count);
            if (bytes.Length > ValueBytesMax)
            {
                throw new CliException($"--set-value-from {path} has more than {MessageFormat.Size(ValueBytesMax)}: no topic takes that");
            }
        }

        return bytes.ToArray();
    }
}
