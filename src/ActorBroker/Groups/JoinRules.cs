namespace ActorBroker.Groups;

/// <summary>Validates requests to join a <see cref="Group"/>.</summary>
internal static class JoinRules
{
    /// <param name="pending">Member IDs that were issued to clients that have not yet rejoined with them.</param>
    /// <param name="protocolType">The group's protocol type.</param>
    /// <returns>Null if the member may join.</returns>
    public static GroupError? Refusal(
        JoinGroup join, GroupMembers members, ICollection<string> pending, string protocolType, GroupSettings settings)
    {
        if (join.SessionTimeout < settings.SessionTimeoutMin || join.SessionTimeout > settings.SessionTimeoutMax)
        {
            return GroupError.InvalidSessionTimeout;
        }

        if (join.MemberId.Length > 0 && members.InstanceError(join.MemberId, join.InstanceId) is not GroupError.None and var error)
        {
            return error;
        }

        if (join.MemberId.Length > 0 && members.Find(join.MemberId) is null && !pending.Contains(join.MemberId))
        {
            return GroupError.UnknownMember;
        }

        if (join.Protocols.Length == 0 || join.ProtocolType.Length == 0)
        {
            return GroupError.InconsistentProtocol;
        }

        var others = members.Where(
            member => member.Id != join.MemberId && (join.InstanceId is null || member.InstanceId != join.InstanceId)).ToArray();
        if (others.Length > 0
            && (join.ProtocolType != protocolType || !join.Protocols.Any(protocol => others.All(member => member.Supports(protocol.Name)))))
        {
            return GroupError.InconsistentProtocol;
        }

        return join.MemberId.Length == 0 && others.Length + pending.Count >= settings.MembersMax ? GroupError.GroupFull : null;
    }
}
