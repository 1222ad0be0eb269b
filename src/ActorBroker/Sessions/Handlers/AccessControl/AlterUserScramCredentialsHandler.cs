using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Security.Sasl;

namespace ActorBroker.Sessions.Handlers.AccessControl;

/// <summary>Sets and deletes SCRAM credentials (KIP-554), atomically per user. Clients send salted passwords, never plain ones.</summary>
internal sealed class AlterUserScramCredentialsHandler()
    : RequestHandler<AlterUserScramCredentialsRequest>(ApiKey.AlterUserScramCredentials)
{
    protected override void Handle(PendingRequest request, AlterUserScramCredentialsRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ControllerOperation(request)
    {
        private readonly AlterUserScramCredentialsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(AlterUserScramCredentialsRequest body)
        {
            var deletions = body.Deletions.Select(each => new Change(each.Name, each.Mechanism, null));
            var changes = deletions.Concat(body.Upsertions.Select(each => new Change(each.Name, each.Mechanism, CredentialOf(each))));
            foreach (var user in changes.GroupBy(change => change.Name))
            {
                var part = _response.Results.Count;
                _response.Results.Add(new() { User = user.Key, ErrorMessage = null });
                if (user.Any(change => !Enum.IsDefined((ScramMechanism)change.Mechanism)))
                {
                    Refuse(
                        part, ErrorCode.UnsupportedSaslMechanism, "SCRAM-SHA-256 is mechanism 1, SCRAM-SHA-512 is 2; there are no others");
                }
                else if (user.GroupBy(change => change.Mechanism).Any(mechanism => mechanism.Count() > 1))
                {
                    Refuse(part, ErrorCode.DuplicateResource, $"{user.Key} appears in the request more than once for a mechanism");
                }
                else if (user.Any(change => change.Credential is not null) && Request.Node.Security.Sasl?.IsAdministrator(user.Key) == true)
                {
                    Refuse(
                        part, ErrorCode.PolicyViolation,
                        $"{user.Key} has the password in broker.security.administrators: put there what `actorbroker users hash` prints, "
                            + "and restart the nodes");
                }
                else
                {
                    SendSubRequest(part, Request.Node.Metadata.Controller, new ChangeUsers(
                        Request.SubRequestId(part),
                        [.. user.Select(change => new PasswordChange(user.Key, (ScramMechanism)change.Mechanism, change.Credential))]));
                }
            }

            RespondWhenAllReplied();
        }

        /// <summary>Does not validate the credential; the controller does.</summary>
        private static ScramCredential CredentialOf(AlterUserScramCredentialsRequest.ScramCredentialUpsertion wanted) =>
            wanted.Verifier is { } verifier ? Imported(verifier, (ScramMechanism)wanted.Mechanism)
            : ScramCredential.FromSalted(
                wanted.Mechanism == (sbyte)ScramMechanism.Sha512 ? ScramMechanism.Sha512 : ScramMechanism.Sha256,
                wanted.SaltedPassword.ToArray(), wanted.Salt.ToArray(), wanted.Iterations);

        /// <summary>A malformed verifier becomes a credential that the controller refuses.</summary>
        private static ScramCredential Imported(string verifier, ScramMechanism mechanism) =>
            ScramCredential.Parse(verifier) is { } parsed && parsed.Mechanism == mechanism
                ? parsed
                : new(mechanism, Scram.IterationsMin, [0], [], []);

        private sealed record Change(string Name, sbyte Mechanism, ScramCredential? Credential);

        protected override void Refuse(int subRequest, ErrorCode error, string message) =>
            (_response.Results[subRequest].ErrorCode, _response.Results[subRequest].ErrorMessage) = ((short)error, message);
    }
}
