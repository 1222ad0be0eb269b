using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Sasl;

namespace ActorBroker.Controller.Commands;

/// <summary>Executes changes to users and ACLs on the metadata leader. Each node enforces them.</summary>
internal sealed class SecurityCommands(IMetadataLeader leadership)
{
    private const int UsersMax = 10_000;
    private const int RulesMax = 10_000;

    /// <summary>Kafka's limit for a new credential. Stored ones may have more.</summary>
    private const int IterationsMax = 16_384;

    public void Change(ChangeUsers command, CommandSender sender)
    {
        var image = leadership.ProposedState.Image;
        var problem = command.Changes.Select(change => ProblemOf(image, change)).FirstOrDefault(wrong => wrong is not null);
        if (problem is { } wrong)
        {
            Refuse(sender, command.Id, wrong.Error, wrong.Message);
            return;
        }

        var events = command.Changes.GroupBy(change => change.User).Select(user => new UserConfigured(
            user.Key,
            [.. user.Aggregate(image.Users.GetValueOrDefault(user.Key)?.Credentials ?? [], (known, change) => With(known, change))]))
                .ToArray();
        if (image.Users.Count + events.Count(user => user.Credentials.Length > 0 && !image.Users.ContainsKey(user.Name)) > UsersMax)
        {
            Refuse(
                sender, command.Id, ControllerError.InvalidUser,
                $"The limit is {UsersMax} users: remove some, or let them authenticate with tokens or certificates.");
            return;
        }

        Store(sender, command.Id, events);
    }

    public void Change(ChangeAccess command, CommandSender sender)
    {
        var (rules, version) = (leadership.ProposedState.Image.Access.Rules, leadership.ProposedState.Image.ClusterVersion);
        var problems = command.Added.Select(rule => AclValidation.WhyInvalid(rule) ?? AclValidation.WhyTooEarly(rule, version));
        if (problems.FirstOrDefault(wrong => wrong is not null) is { } problem)
        {
            Refuse(sender, command.Id, ControllerError.InvalidRule, problem);
            return;
        }

        var added = command.Added.Select(rule => rule.Normalized()).Where(rule => !rules.Contains(rule)).Distinct();
        var removed = command.Removed.Where(rules.Contains).Distinct();
        var changed = new AccessChanged([.. added], [.. removed]);
        if (rules.Count + changed.Added.Length - changed.Removed.Length > RulesMax)
        {
            Refuse(
                sender, command.Id, ControllerError.InvalidRule,
                $"The limit is {RulesMax} ACLs: use prefixes of names instead of many names.");
            return;
        }

        Store(sender, command.Id, changed.Added.Length + changed.Removed.Length > 0 ? [changed] : []);
    }

    private static ImmutableArray<ScramCredential> With(ImmutableArray<ScramCredential> known, PasswordChange change) =>
        [.. known.Where(each => each.Mechanism != change.Mechanism),
            .. change.Credential is { } credential ? [credential] : Array.Empty<ScramCredential>()];

    private static (ControllerError Error, string Message)? ProblemOf(ClusterImage image, PasswordChange change) =>
        change.User.Length == 0 ? (ControllerError.InvalidUser, "the user name is empty")
        : change.Credential is { Iterations: (< Scram.IterationsMin or > IterationsMax) and var iterations }
            ? (ControllerError.InvalidUser, $"{iterations} iterations; use {Scram.IterationsMin} to {IterationsMax}")
        : change.Credential is null
            ? image.Users.GetValueOrDefault(change.User)?.Credentials.Any(known => known.Mechanism == change.Mechanism) == true
                ? null
                : (ControllerError.UnknownUser, $"There is no user {change.User} with a password for {Scram.NameOf(change.Mechanism)}.")
        : (UserImage.ProblemOf(change.User) ?? change.Credential.FindProblem()) is { } problem ? (ControllerError.InvalidUser, problem)
        : change.Credential.Mechanism != change.Mechanism ? (ControllerError.InvalidUser, "the password is for another mechanism")
        : null;

    private void Store(CommandSender sender, RequestId id, IMetadataEvent[] events)
    {
        if (events.Length == 0)
        {
            leadership.Reply(sender, new SecurityChanged(id));
        }
        else
        {
            leadership.Propose(events, isCommitted => leadership.Reply(sender, isCommitted
                ? new SecurityChanged(id)
                : new ControllerRefused(
                    id, ControllerError.NotAvailable,
                    "The metadata leader has changed; check whether the change to users or ACLs was applied.")));
        }
    }

    private void Refuse(CommandSender sender, RequestId id, ControllerError error, string message) =>
        leadership.Reply(sender, new ControllerRefused(id, error, message));
}
