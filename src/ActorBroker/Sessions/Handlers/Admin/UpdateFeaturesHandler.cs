using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Accepts feature updates (KIP-584) that ask for the fixed levels of <see cref="Features"/>, and refuses others.</summary>
internal sealed class UpdateFeaturesHandler() : RequestHandler<UpdateFeaturesRequest>(ApiKey.UpdateFeatures)
{
    private const short FirstVersionWithOneError = 2;

    protected override void Handle(PendingRequest request, UpdateFeaturesRequest body)
    {
        var response = new UpdateFeaturesResponse { ErrorMessage = null };
        foreach (var update in body.FeatureUpdates)
        {
            var result = new UpdateFeaturesResponse.UpdatableFeatureResult { Feature = update.Feature, ErrorMessage = null };
            response.Results.Add(result);
            var level = Features.LevelOf(update.Feature);
            if (Math.Max(update.MaxVersionLevel, (short)0) == level)
            {
                continue;
            }

            result.ErrorCode = (short)ErrorCode.InvalidUpdateVersion;
            result.ErrorMessage = level > 0
                ? $"{update.Feature} is fixed at level {level}: older clients work without a downgrade"
                : $"this broker has no feature {update.Feature}: it needs none to be upgraded";
            request.LogRejection(result.ErrorMessage);
            if (request.Header.Version >= FirstVersionWithOneError)
            {
                (response.ErrorCode, response.ErrorMessage) = (result.ErrorCode, result.ErrorMessage);
            }
        }

        request.Reply(response);
    }
}
