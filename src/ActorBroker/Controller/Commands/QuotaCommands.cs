using System.Collections.Immutable;
using ActorBroker.Cluster;

namespace ActorBroker.Controller.Commands;

/// <summary>Executes quota changes on the metadata leader. Each node enforces the quotas.</summary>
internal sealed class QuotaCommands(IMetadataLeader leadership)
{
    private const int QuotasMax = 10_000;

    public void Change(ChangeQuota command, CommandSender sender)
    {
        var problem = command.Entity.FindProblem()
            ?? command.Changes.Select(change => QuotaKey.ProblemOf(command.Entity, change.Key, change.Value))
                .FirstOrDefault(wrong => wrong is not null);
        if (problem is not null)
        {
            Refuse(ControllerError.InvalidQuota, problem);
            return;
        }

        var image = leadership.ProposedState.Image;
        var entity = command.Entity.Normalized();
        var before = image.Quotas.GetValueOrDefault(entity, ImmutableDictionary<string, double>.Empty);
        var limits = command.Changes.Aggregate(
            before, (limits, change) => change.Value is { } limit ? limits.SetItem(change.Key, limit) : limits.Remove(change.Key));
        if (before.IsEmpty && !limits.IsEmpty && image.Quotas.Count >= QuotasMax)
        {
            Refuse(
                ControllerError.InvalidQuota,
                $"There are {QuotasMax} quotas already, the limit: remove some, or let clients share the default.");
            return;
        }

        if (command.ValidateOnly || ReferenceEquals(limits, before))
        {
            leadership.Reply(sender, new QuotaChanged(command.Id));
            return;
        }

        leadership.Propose([new QuotaConfigured(entity, limits.ToDictionary())], isCommitted => leadership.Reply(sender, isCommitted
            ? new QuotaChanged(command.Id)
            : new ControllerRefused(
                command.Id, ControllerError.NotAvailable, "The metadata leader has changed; check whether the quota was changed.")));

        void Refuse(ControllerError error, string message) => leadership.Reply(sender, new ControllerRefused(command.Id, error, message));
    }
}
