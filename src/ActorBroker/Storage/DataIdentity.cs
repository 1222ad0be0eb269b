using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Versions;

namespace ActorBroker.Storage;

/// <summary>Ties a data directory to its node, and locks out the releases that cannot read it. Its format follows the cluster's version,
/// not the program's, so that an upgrade can be rolled back until it is finalized.</summary>
internal sealed class DataIdentity
{
    private readonly ILogFiles _files;
    private readonly string _folder;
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

        (_files, _folder, Id) = (files, folder, found?.FolderId ?? newId);
        _stored = new NodeProperties(node, Id, Math.Max(found?.Format ?? 0, BrokerRelease.OldestRollbackTarget.Format));
        if (_stored != found)
        {
            _stored.Write(files, folder);
        }
    }

    /// <summary>Distinguishes this directory from an earlier one at the same path.</summary>
    public Guid Id { get; }

    /// <summary>When a node first used the directory, in ms since 1970; 0 if that is unknown.</summary>
    public long CreatedMs { get; init; }

    /// <summary>Durably raises the format. Call it before anything on this node can use the features of a committed version.</summary>
    /// <exception cref="Log.LogIOException">The file cannot be written.</exception>
    public void Require(int clusterVersion)
    {
        if (BrokerRelease.RequiredBy(clusterVersion).Format is var format && format > _stored.Format)
        {
            var raised = _stored with { Format = format };
            raised.Write(_files, _folder);
            _stored = raised;
        }
    }
}
