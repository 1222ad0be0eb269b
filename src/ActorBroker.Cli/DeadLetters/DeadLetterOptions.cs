using System.CommandLine;
using System.Text;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Input;
using ActorBroker.Client;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Cli.DeadLetters;

/// <summary>The options with which the <c>dead-letters</c> commands select dead letters.</summary>
internal sealed class DeadLetterOptions
{
    public const string NameHelp = "A group, stream or connector, or its dead-letter topic.";

    public Option<string?> Reason { get; } = Opt.Text(
        "--reason", "Only dead letters whose reason contains this text, ignoring case.", "TEXT");

    public Option<string?> Key { get; } = Opt.Text("--key", "Only dead letters with this key.", "KEY");

    public Option<string?> Since { get; } = Opt.Text("--since", $"Only records that failed since this time. {Times.LocalHelp}", "TIME");

    public Option<bool> Replayed { get; } = Opt.Flag("--replayed", "Include dead letters that were already replayed.");

    public static Argument<string> Name(ArgumentArity arity) => new("NAME")
    {
        Description = NameHelp,
        Arity = arity,
    };

    /// <exception cref="UsageException">The text is not a dead letter ID.</exception>
    public static DeadLetterId IdOf(string text) =>
        DeadLetterId.Parse(text) ?? throw new UsageException(
            $"'{text}' is not a dead letter ID: write PARTITION@OFFSET, as `actorbroker dead-letters list NAME` shows it");

    /// <summary>Resolves a name to its dead-letter topic. If it has none, a topic of exactly that name is used, provided that its name
    /// marks it as a dead-letter topic, or that it is empty or begins with a dead letter. A stream's dead-letter topic can have any
    /// name.</summary>
    /// <exception cref="CliException">No topic matches, or two do.</exception>
    public static async Task<string> TopicAsync(CommandContext context, string name)
    {
        var topics = (await context.Admin.ListTopicsAsync(ct: context.Cancellation)).Select(topic => topic.Name)
            .ToHashSet(StringComparer.Ordinal);
        return topics.Intersect([RetryTopics.DeadLettersOf(name), name + InternalNames.DeadLettersSuffix]).ToArray() switch
        {
            [var one] => one,
            [var one, var other] => throw new CliException($"there are {one} and {other}: name one of them"),
            _ when !topics.Contains(name) =>
                throw new CliException($"'{name}' has no dead-letter topic: see `actorbroker dead-letters list`"),
            _ when DeadLetterAdmin.IsDeadLetterTopic(name) || !await HasOtherRecordsAsync(context, name) => name,
            _ =>
                throw new CliException(
                    $"the records of topic '{name}' are not dead letters: name the group, stream or connector that reads it; see "
                        + "`actorbroker dead-letters list`"),
        };
    }

    public DeadLetterFilter Filter(CommandContext context) => new()
    {
        Reason = context.Get(Reason),
        Key = context.Get(Key) is { } key ? Encoding.UTF8.GetBytes(key) : null,
        Since = Times.Local(Since.Name, context.Get(Since), context.Io.Clock.GetUtcNow()),
        WithReplayed = context.Get(Replayed),
    };

    private static async Task<bool> HasOtherRecordsAsync(CommandContext context, string topic) =>
        await context.Admin.ReadDeadLettersAsync(topic, new DeadLetterFilter { WithReplayed = true }, context.Cancellation)
            .FirstOrDefaultAsync(context.Cancellation)
            is { Origin: null, Time: null };
}
