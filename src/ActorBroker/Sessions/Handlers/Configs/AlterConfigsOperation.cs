using ActorBroker.Controller;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>The changes that a request asks for in one resource.</summary>
/// <param name="Fail">Puts an error into the resource's part of the response.</param>
internal sealed record ResourceChanges(sbyte Type, string Name, SettingChange[] Changes, Action<ErrorCode, string> Fail);

/// <summary>Carries out AlterConfigs and IncrementalAlterConfigs. The controller applies the changes, so concurrent ones are not
/// lost.</summary>
/// <param name="replacesAll">AlterConfigs: settings that are not named return to their defaults.</param>
internal sealed class AlterConfigsOperation(PendingRequest request, IResponse response, bool replacesAll, bool validateOnly)
    : ControllerOperation(request)
{
    /// <summary>The resource of each command; a broker resource may need several.</summary>
    private readonly List<ResourceChanges> _parts = [];

    protected override IResponse Response => response;

    public void Start(IReadOnlyList<ResourceChanges> resources)
    {
        var repeated = ConfigRequests.Repeated(resources.Select(resource => (resource.Type, resource.Name)));
        foreach (var resource in resources)
        {
            var wrong = ConfigRequests.FindError(
                repeated.Contains((resource.Type, resource.Name)),
                [.. resource.Changes.Select(change => (change.Name, change is { Value: null, Operation: not SettingOperation.Delete }))]);
            if ((wrong ?? Change(resource)) is var (error, message))
            {
                Request.LogRejection($"{resource.Name}: {message}");
                resource.Fail(error, message);
            }
        }

        RespondWhenAllReplied();
    }

    protected override void Refuse(int subRequest, ErrorCode error, string message) => _parts[subRequest].Fail(error, message);

    private (ErrorCode Error, string Message)? Change(ResourceChanges resource) => resource.Type switch
    {
        _ when Array.Find(resource.Changes, change => !Enum.IsDefined(change.Operation)) is { } unknown =>
            (ErrorCode.InvalidRequest, $"{unknown.Name}: there is no operation {(sbyte)unknown.Operation}"),
        ConfigRequests.TopicResource => ChangeTopic(resource),
        NodeConfigs.Resource => ChangeNode(resource),
        GroupConfigs.Resource when Request.Node.Settings.Groups is { } groups => ChangeGroup(resource, groups),
        _ => (ErrorCode.InvalidRequest, ConfigRequests.Unknown(resource.Type)),
    };

    private (ErrorCode Error, string Message)? ChangeTopic(ResourceChanges resource)
    {
        if (resource.Name.Length == 0)
        {
            return (ErrorCode.InvalidRequest, ConfigRequests.NamelessTopic);
        }

        Send(resource, id => new ConfigureTopic(id, resource.Name, [.. resource.Changes], replacesAll, validateOnly));
        return null;
    }

    private (ErrorCode Error, string Message)? ChangeNode(ResourceChanges resource)
    {
        if (NodeConfigChange.Read(Request, resource.Name, resource.Changes, replacesAll, out var change) is { } wrong)
        {
            return wrong;
        }

        foreach (var command in change.Commands(validateOnly))
        {
            Send(resource, command);
        }

        return null;
    }

    private (ErrorCode Error, string Message)? ChangeGroup(ResourceChanges resource, GroupSettings groups)
    {
        if (GroupConfigs.Read(Request.Node, groups, resource.Name, resource.Changes, replacesAll, out var command) is { } wrong)
        {
            return wrong;
        }

        Send(resource, id => command with { Id = id, ValidateOnly = validateOnly });
        return null;
    }

    private void Send(ResourceChanges resource, Func<RequestId, IControllerCommand> command)
    {
        var part = _parts.Count;
        _parts.Add(resource);
        SendSubRequest(part, Request.Node.Metadata.Controller, command(Request.SubRequestId(part)));
    }
}
