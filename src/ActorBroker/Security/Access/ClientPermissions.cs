using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>One client's permissions under the current ACLs.</summary>
/// <remarks>Owner: the client's session. Decisions are cached until the ACLs change.</remarks>
/// <param name="acls">Returns the current ACLs.</param>
/// <param name="host">The client's address.</param>
internal sealed class ClientPermissions(AccessSettings settings, Func<AclTable> acls, string host)
{
    private const int CacheSizeMax = 10_000;

    /// <summary>The longest topic name. Longer names are not cached, so that a client cannot exhaust memory with them.</summary>
    private const int CachedNameLengthMax = 249;
    private readonly Dictionary<(AccessOperation, ResourceKind, string), bool> _cache = [];
    private AclTable _cachedAcls = AclTable.Empty;
    private (AclTable? Acls, bool HasNone) _lastScan;
    private UserIdentity _identity = UserIdentity.Anonymous;
    private AclSubject _subject = new(AccessRule.UserPrefix + Anonymous, host);
    private bool _isSubjectToAcls = settings.IsOn && !settings.SuperUsers.Contains(AccessRule.UserPrefix + Anonymous);

    /// <summary>The user name of an unauthenticated client.</summary>
    public const string Anonymous = "ANONYMOUS";

    /// <summary>Setting it authenticates a user without groups.</summary>
    public string User
    {
        get => _identity.Name;
        set => Identity = new UserIdentity(value);
    }

    public UserIdentity Identity
    {
        get => _identity;
        set
        {
            _identity = value;
            var user = new AclSubject(AccessRule.UserPrefix + value.Name, host);
            SetSubject(settings.WhyGroupsAreIgnored is null ? user with { Groups = value.Groups } : user);
            _isSubjectToAcls = settings.IsOn && !settings.SuperUsers.Contains(_subject.Principal);
        }
    }

    /// <summary>Whether ACLs apply to this client. If not, it may do everything.</summary>
    public bool IsSubjectToAcls => _isSubjectToAcls;

    /// <summary>The identity to check ACLs against later; null if ACLs do not apply to this client.</summary>
    public AclSubject? Subject => _isSubjectToAcls ? _subject : null;

    /// <summary>Whether no ACL allows this client anything.</summary>
    public bool HasNoPermissions()
    {
        if (Subject is { } subject && acls() is var current && !ReferenceEquals(current, _lastScan.Acls))
        {
            _lastScan = (current, !current.AllowsAnything(subject));
        }

        return _lastScan.HasNone;
    }

    public bool Allows(AccessOperation operation, ResourceKind resource, string name)
    {
        name = resource == ResourceKind.Topic ? TrashNames.OwnNameOf(name) : name;    // a hidden topic keeps its ACLs
        if (!_isSubjectToAcls)
        {
            // Mirroring tools often run as super-users, and would mix another cluster's topic of this name into the audit log.
            return operation != AccessOperation.Write || !ChangesAudit(operation, resource, name);
        }

        if (ChangesAudit(operation, resource, name))
        {
            return false;
        }

        var (current, subject) = (acls(), _subject);
        if (name.Length > CachedNameLengthMax)
        {
            return current.Allows(subject, operation, resource, name);
        }

        if (!ReferenceEquals(current, _cachedAcls) || _cache.Count >= CacheSizeMax)
        {
            _cache.Clear();
            _cachedAcls = current;
        }

        var key = (operation, resource, name);
        if (!_cache.TryGetValue(key, out var isAllowed))
        {
            isAllowed = current.Allows(subject, operation, resource, name);
            _cache.Add(key, isAllowed);
        }

        return isAllowed;
    }

    /// <summary>For operations that the same permission on the cluster also allows, such as creating a topic.</summary>
    public bool AllowsOrOnCluster(AccessOperation operation, ResourceKind resource, string name) =>
        Allows(operation, resource, name)
            || (Allows(operation, ResourceKind.Cluster, AccessRule.ClusterName) && !ChangesAudit(operation, resource, name)
            && (!ReservedNames.Has(resource, name) || Allows(AccessOperation.Alter, ResourceKind.Cluster, AccessRule.ClusterName)));

    /// <inheritdoc cref="AclTable.AllowsSome(string, string, AccessOperation, ResourceKind)"/>
    public bool AllowsSome(AccessOperation operation, ResourceKind resource) =>
        !_isSubjectToAcls || acls().AllowsSome(_subject, operation, resource);

    /// <summary>The authorized operations on a resource, as a bit field (KIP-430).</summary>
    public int OperationsOn(ResourceKind resource, string name)
    {
        var bits = 0;
        foreach (var operation in AccessRule.OperationsOn(resource))
        {
            bits |= Allows(operation, resource, name) ? 1 << (int)operation : 0;
        }

        return bits;
    }

    /// <summary>Call it after the <see cref="Identity"/> is set. See <see cref="AclSubject.IsBehindLocalProxy"/>.</summary>
    public void PlaceBehindLocalProxy() => SetSubject(_subject with { IsBehindLocalProxy = true });

    private void SetSubject(AclSubject subject)
    {
        (_subject, _lastScan) = (subject, default);
        _cache.Clear();
    }

    private bool ChangesAudit(AccessOperation operation, ResourceKind resource, string name) =>
        resource == ResourceKind.Topic && (name == settings.AuditTopic || name == settings.CurrentAuditTopic)
        && operation is not (AccessOperation.Read or AccessOperation.Describe or AccessOperation.DescribeConfigs);
}
