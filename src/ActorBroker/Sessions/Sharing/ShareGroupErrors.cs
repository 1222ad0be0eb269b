using ActorBroker.Groups;

namespace ActorBroker.Sessions.Sharing;

/// <summary>Refusals that the requests to a share group's coordinator have in common.</summary>
internal static class ShareGroupErrors
{
    public static string? MessageOf(GroupError error) => error switch
    {
        GroupError.GroupNotFound => "there is no share group with this id, or the id belongs to a consumer group",
        GroupError.NonEmptyGroup => "the share group has members: stop them first",
        GroupError.GroupFull => "the share group is at its member limit (broker.groups.share.members-max)",
        GroupError.FencedEpoch or GroupError.UnknownMember => "join the share group again with epoch 0",
        _ => null,
    };
}
