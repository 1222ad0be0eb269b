using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Versions;

namespace ActorBroker.Storage;

/// <summary>Ties a data directory to its node, and locks out the releases that cannot read it. Its format follows the cluster's version,
/// so that an upgrade can be rolled back until it is finalized. Older data gets the program's format at once.</summary>
internal sealed class DataIdentity
{
    private readonly ILogFiles _files;
    private readonly string _folder;
    private readonly BrokerRelease _program;
    private NodeProperties _stored;

    /// <summary>Verifies that the directory belongs to this node, or records that it does.</summary>
    /// <param name="newId">The ID of a directory that has none yet.</param>
    /// <exception cref="NodeStartException">It belongs to another node, or needs a later release.</exception>
    public DataIdentity(ILogFiles files, string folder, NodeId node, Guid newId, BrokerRelease program)
    {
        var found = NodeProperties.Read(files, folder);
        if (found is not null && found.Node != node)
        {
            throw new NodeStartException(
                $"data folder {folder} belongs to another node ({NodeProperties.FileName} says node.id={found.Node}); "
                + $"this one has node.id={node}: choose its folder or its id");
        }

        if (found?.Format > program.Format)
        {
            throw new NodeStartException(
                $"data folder {folder} was written by a newer version of the broker (format {found.Format}; this one reads up to "
                + $"{program.Format}): start that version, or a later one. A finalized upgrade cannot be rolled back");
        }

        (_files, _folder, _program, Id) = (files, folder, program, found?.FolderId ?? newId);
        _stored = found?.Format < program.OldestPeer.Format
            ? new NodeProperties(node, Id, program.Format, IsMigrating: true)
            : new NodeProperties(node, Id, found?.Format ?? program.OldestPeer.Format, found?.IsMigrating ?? false);
        if (_stored != found)
        {
            _stored.Write(files, folder);
        }
    }

    /// <summary>Distinguishes this directory from an earlier one at the same path.</summary>
    public Guid Id { get; }

    /// <summary>When a node first used the directory, in ms since 1970; 0 if that is unknown.</summary>
    public long CreatedMs { get; init; }

    public int Format => _stored.Format;

    /// <summary>See <see cref="NodeProperties.IsMigrating"/>.</summary>
    public bool IsMigrating => _stored.IsMigrating;

    /// <summary>The metadata version that a peer must read. The directory proves it before the node knows its cluster's version.</summary>
    public int PeerVersionMin => (_stored.Format == _program.Format ? _program : _program.OldestPeer).Version;

    /// <summary>Durably raises the format. Call it before anything on this node can use the features of a committed version.</summary>
    /// <exception cref="Log.LogIOException">The file cannot be written.</exception>
    public void Require(int clusterVersion) =>
        Store(_stored with { Format = Math.Max(_stored.Format, _program.RequiredBy(clusterVersion).Format) });

    /// <exception cref="Log.LogIOException">The file cannot be written.</exception>
    public void OnMigrated() => Store(_stored with { IsMigrating = false });

    private void Store(NodeProperties changed)
    {
        if (changed != _stored)
        {
            changed.Write(_files, _folder);
            _stored = changed;
        }
    }
}
