using ActorBroker.Controller.Nodes;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Versions;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Finalizes an upgrade (KIP-584). Kafka's own features stay at the fixed levels of <see cref="Features"/>.</summary>
internal sealed class UpdateFeaturesHandler() : RequestHandler<UpdateFeaturesRequest>(ApiKey.UpdateFeatures)
{
    protected override void Handle(PendingRequest request, UpdateFeaturesRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ControllerOperation(request)
    {
        private readonly UpdateFeaturesResponse _response = new() { ErrorMessage = null };

        protected override IResponse Response => _response;

        public void Start(UpdateFeaturesRequest body)
        {
            foreach (var (index, update) in body.FeatureUpdates.Index())
            {
                _response.Results.Add(new() { Feature = update.Feature, ErrorMessage = null });
                var problem = update.Feature != UpgradeNames.Feature ? WhyFixed(update)
                    : body.FeatureUpdates.Count > 1 ? $"{UpgradeNames.Feature} cannot be undone, so update it in a request of its own"
                    : WhyNotFinalize(update.MaxVersionLevel);
                if (problem is not null)
                {
                    Request.LogRejection(problem);
                    Refuse(index, ErrorCode.InvalidUpdateVersion, problem);
                }
                else if (update.Feature == UpgradeNames.Feature && update.MaxVersionLevel > Request.Node.Metadata.Current.ClusterVersion)
                {
                    var command = new FinalizeUpgrade(Request.SubRequestId(index), update.MaxVersionLevel, body.ValidateOnly);
                    SendSubRequest(index, Request.Node.Metadata.Controller, command);
                }
            }

            RespondWhenAllReplied();
        }

        protected override void Refuse(int subRequest, ErrorCode error, string message)
        {
            var code = (short)(error == ErrorCode.InvalidConfig ? ErrorCode.InvalidUpdateVersion : error);
            (_response.Results[subRequest].ErrorCode, _response.Results[subRequest].ErrorMessage) = (code, message);
            (_response.ErrorCode, _response.ErrorMessage) = (code, message);
        }

        private static string? WhyFixed(UpdateFeaturesRequest.FeatureUpdateKey update) =>
            Features.LevelOf(update.Feature) is var level && Math.Max(update.MaxVersionLevel, (short)0) == level ? null
            : level > 0 ? $"{update.Feature} is fixed at level {level}: older clients work without a downgrade"
            : $"this broker has no feature {update.Feature}; `{UpgradeNames.FinalizeCommand}` finalizes an upgrade";

        private string? WhyNotFinalize(int version)
        {
            var metadata = Request.Node.Metadata;
            var (image, newest) = (metadata.Current, BrokerRelease.Current.Version);
            if (version < image.ClusterVersion || version > newest)
            {
                return $"{UpgradeNames.Feature} cannot become {version}: it is {image.ClusterVersion}, never decreases, and this node "
                    + $"supports up to {newest}";
            }

            // The metadata leader decides, unless it is too old to read the command.
            return metadata.VersionOf(metadata.Leader) < version
                ? UpgradeManager.FindObstacles(
                    image, version, node => node.Id == Request.Node.Node ? newest : node.IsOnline ? metadata.VersionOf(node.Id) : null)
                : null;
        }
    }
}
