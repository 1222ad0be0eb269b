using System.CommandLine;
using System.Text;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Input;
using ActorBroker.Client;
using ActorBroker.Client.DeadLetters;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Cli.DeadLetters;

/// <summary>The options with which the <c>dead-letters</c> commands select dead letters.</summary>
internal sealed class DeadLetterOptions
{
    public const string NameHelp = "A group, stream or connector, or its dead-letter topic.";

    public Option<string?> Reason { get; } = OptionFactory.Text(
        "--reason", "Only dead letters whose reason contains this text, ignoring case.", "TEXT");

    public Option<string?> Key { get; } = OptionFactory.Text("--key", "Only dead letters with this key.", "KEY");

    public Option<string?> Since { get; } = OptionFactory.Text(
        "--since", $"Only records that failed since this time. {Times.TimestampHelp}", "TIME");

    public Option<bool> Replayed { get; } = OptionFactory.Flag("--replayed", "Include dead letters that were already replayed.");

    public static Argument<string> Name(ArgumentArity arity) => new("NAME")
    {
        Description = NameHelp,
        Arity = arity,
    };

    /// <exception cref="UsageException">The text is not a dead letter ID.</exception>
    public static DeadLetterId IdOf(string text) =>
        DeadLetterId.Parse(text) ?? throw new UsageException(
            $"'{text}' is not a dead letter ID: write PARTITION@OFFSET, as `actorbroker dead-letters list NAME` shows it");

    /// <summary>Returns the dead-letter topic of the named group, stream or connector. If there is none, the name is taken as a topic name.
    /// That topic must be named like a dead-letter topic, be empty, or begin with a dead letter. The content is checked because a stream's
    /// dead-letter topic can have any name.</summary>
    /// <exception cref="CliException">No topic matches, or two do.</exception>
    public static async Task<string> TopicAsync(CommandContext context, string name)
    {
        var topics = (await context.Admin.ListTopicsAsync(ct: context.Cancellation)).Select(topic => topic.Name)
            .ToHashSet(StringComparer.Ordinal);
        return topics.Intersect([RetryTopics.DeadLettersOf(name), name + InternalNames.DeadLettersSuffix]).ToArray() switch
        {
            [var one] => one,
            [var one, var other] => throw new CliException($"there are {one} and {other}: name one of them"),
            _ when await ShareReplayTargets.TopicOfAsync(context.Admin, name, context.Cancellation) is var shared
                && topics.Contains(shared) => shared,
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
        Since = Times.Bound(Since.Name, context.Get(Since), context.Io.Clock.GetUtcNow()),
        WithReplayed = context.Get(Replayed),
    };

    private static async Task<bool> HasOtherRecordsAsync(CommandContext context, string topic) =>
        await context.Admin.ReadDeadLettersAsync(topic, new DeadLetterFilter { WithReplayed = true }, context.Cancellation)
            .FirstOrDefaultAsync(context.Cancellation)
            is { Origin: null, Time: null };
}
