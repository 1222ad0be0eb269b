using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Tls;

namespace ActorBroker.Sessions.Handlers.AccessControl;

/// <summary>Adds ACLs. The valid ones are stored in a single metadata change. They are stored even while authorization is off, so that a
/// running cluster can get its ACLs before they are enforced.</summary>
internal sealed class CreateAclsHandler() : RequestHandler<CreateAclsRequest>(ApiKey.CreateAcls)
{
    public static AccessRule RuleOf(CreateAclsRequest.AclCreation wanted) => new(
        (ResourceKind)wanted.ResourceType, wanted.ResourceName, wanted.ResourcePatternType == AclFilter.Prefixed, wanted.Principal,
        wanted.Host, (AccessOperation)wanted.Operation,
        wanted.PermissionType == AclFilter.Allowed);

    protected override void Handle(PendingRequest request, CreateAclsRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ControllerOperation(request)
    {
        private readonly CreateAclsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(CreateAclsRequest body)
        {
            List<AccessRule> rules = [];
            foreach (var wanted in body.Creations)
            {
                var rule = RuleOf(wanted);
                var problem = wanted.ResourcePatternType is not (AclFilter.Literal or AclFilter.Prefixed)
                    ? $"an ACL is for a name or for a prefix, and not for pattern type {wanted.ResourcePatternType}"
                    : wanted.PermissionType is not (AclFilter.Allowed or AclFilter.Forbidden)
                    ? $"an ACL allows or denies; there is no permission type {wanted.PermissionType}"
                    : WhyRefused(rule);
                _response.Results.Add(
                    new() { ErrorCode = (short)(problem is null ? ErrorCode.None : ErrorCode.InvalidRequest), ErrorMessage = problem });
                if (problem is null)
                {
                    rules.Add(rule);
                    WarnIfIneffective(rule);
                }
                else
                {
                    Request.LogRejection(problem);
                }
            }

            if (rules.Count > 0)
            {
                SendSubRequest(0, Request.Node.Metadata.Controller, new ChangeAccess(Request.SubRequestId(0), [.. rules], []));
            }

            RespondWhenAllReplied();
        }

        /// <summary>The metadata leader checks the version too, unless it is of the previous release.</summary>
        private string? WhyRefused(AccessRule rule) =>
            AclValidation.WhyInvalid(rule) ?? Request.Node.Security.Access.WhyUnenforceable(rule) ?? WhyNoSubject(rule.Principal)
            ?? AclValidation.WhyTooEarly(rule, Request.Node.Metadata.Current.ClusterVersion);

        /// <summary>Kafka names a certificate's user by its whole subject, and ACLs that come from Kafka do so too.</summary>
        private string? WhyNoSubject(string principal) =>
            Principals.UserOf(principal) is var name && name != principal
            && name.Split(',').Any(part => part.StartsWith("CN=", StringComparison.Ordinal))
            && Request.Node.Security is { CertificateUser: not CertificateUser.Subject, Sasl: null or { Tokens: null } } security
            && security.CertificateRules == NameRules.Default && !Request.Node.Metadata.Current.Users.ContainsKey(name)
                ? $"no client can match '{principal}', because a certificate's user is not its subject here: name the common name alone, "
                    + "or set broker.security.certificate-user = subject"
                : null;

        private void WarnIfIneffective(AccessRule rule)
        {
            if (Request.Node.Security.Access.WhyIneffective(rule) is { } why)
            {
                Request.Node.Security.Warn($"The ACL '{rule}' has no effect: {why}");
            }
        }

        protected override void Refuse(int subRequest, ErrorCode error, string message)
        {
            foreach (var result in _response.Results.Where(result => result.ErrorCode == 0))
            {
                (result.ErrorCode, result.ErrorMessage) = ((short)error, message);
            }
        }
    }
}
