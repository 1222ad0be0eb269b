using static ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.Administration.Doctor.Catalog;

/// <summary>The catalogue's checks of disks, stored records and the object store.</summary>
internal static class StorageDefinitions
{
    public static readonly CheckDefinition DiskFull = new(
        "disk-full", Problem, "replication.md#full-disks",
        "A node refuses producers, because its disk is almost full. Its records are safe and can be read.",
        """
        Enlarge the volume, or free space on it: the node continues by itself. Otherwise read the command that `actorbroker doctor`
        prints. That command purges the trash, or deletes old records for good by setting `retention.bytes`. If other files fill the
        disk, the command drains the node, so that you can replace the disk.
        """)
    { Alerts = ["BrokerDiskFull"] };

    public static readonly CheckDefinition DiskNearlyFull = new(
        "disk-nearly-full", Warning, "replication.md#full-disks",
        """
        Less than a tenth of a disk is free; the alert also fires if it will be full within a day. The node then empties its trash, and
        later refuses producers.
        """,
        """
        Enlarge the volume, or add a node. Otherwise read the command that `actorbroker doctor` prints. That command purges the trash,
        or deletes old records for good by setting `retention.bytes`. If other files fill the disk, the command drains the node, so that
        you can replace the disk.
        """)
    { Alerts = ["BrokerDiskNearlyFull"] };

    public static readonly CheckDefinition NoRoom = new(
        DiskNames.NoRoom, Warning, "replication.md#full-disks",
        "A drain, a replacement, a reassignment or a higher replication factor waits, because its replicas fit on no node's disk.",
        "Free or enlarge the disk of the node that is named, or add a node. The copying then starts by itself.");

    public static readonly CheckDefinition SlowDisk = new(
        "slow-disk", Warning, "replication.md#slow-disks",
        "A node's disk is far slower than the others, so other nodes lead its partitions. No record is lost.",
        "Check the disk; the finding ends once it is fast again. To replace it, first run `actorbroker cluster drain NODE --wait`.")
    { Alerts = ["BrokerDiskSlow"] };

    public static readonly CheckDefinition HungDisk = new(
        HungDiskNames.Notice, Problem, "replication.md#hung-disks",
        "A node's disk does not respond. Replicated partitions fail over, and the others wait. No acknowledged record is lost.",
        "Check the volume and its mount. The node continues by itself once the disk responds.");

    public static readonly CheckDefinition StorageError = new(
        HungDiskNames.ErrorNotice, Problem, "replication.md#disk-failures",
        """
        A node has taken replicas or its metadata offline after an I/O error. Their files stay as they are, and the other replicas serve
        the clients.
        """,
        """
        The node's log names the file and the error. Fix that, and the node recovers by itself. If the disk is broken, run `actorbroker
        cluster drain NODE --wait`, and replace it.
        """)
    { Alerts = ["BrokerPartitionsFenced"] };

    public static readonly CheckDefinition Damage = new(
        "damage", Problem, "repair.md#when-no-copy-is-left",
        """
        Records are damaged and not yet repaired, so consumers stop at them. Or a log has lost its end in a crash, and new records have
        taken those offsets.
        """,
        """
        For damaged records, start any replica that is down, and run `actorbroker topics repair TOPIC` once it is in sync. Add
        `--accept-loss` only if no replica and no backup has them. For a lost end, which `actorbroker alarms list` shows, follow the
        remedy of possible-loss.
        """)
    { Alerts = ["BrokerDamageNotRepaired"] };

    public static readonly CheckDefinition DamageRepaired = new(
        "damage-repaired", Warning, "repair.md#scrubbing",
        """
        A node has found damaged records, and has replaced them with a good copy. Nothing is lost, but its disk or memory may be
        failing.
        """,
        """
        `actorbroker why --kind damage` shows what was repaired. Check the disk and the memory, and look for more damage with `actorbroker
        cluster scrub --wait`. A scrub that finds none ends the warning.
        """)
    { Alerts = ["BrokerDamageFound"] };

    public static readonly CheckDefinition ScrubOverdue = new(
        "scrub-overdue", Warning, "repair.md#scrubbing",
        "A node's scrub takes longer than its interval, so damage stays unnoticed for longer.",
        "Set `broker.storage.scrub-rate` to `auto`. If the disk is too slow for that, raise `broker.storage.scrub-interval`.")
    { Alerts = ["BrokerScrubOverdue"], IsReportedByDoctor = false };

    public static readonly CheckDefinition PossibleLoss = new(
        AlarmKinds.PossibleLoss, Warning, "repair.md#a-lost-tail",
        """
        A partition has continued after a power failure, a restore or an unclean election, although its last acknowledged records may be
        gone. New records take their offsets, so a group that had read them would skip the new ones.
        """,
        """
        First stop each group that `actorbroker doctor` names, and run `actorbroker groups reset-offsets GROUP --before-loss --execute`.
        If `actorbroker trash list` has a tail entry of the partition, save it with `actorbroker trash restore ID --as NEW` before it
        expires. Otherwise produce the records again, from the offsets that `actorbroker alarms list ID` shows. Then run `actorbroker
        alarms accept ID`.
        """);

    public static readonly CheckDefinition SetAside = new(
        AlarmKinds.SetAside, Problem, "data-is-missing.md#data-that-is-set-aside",
        """
        A node has records that the cluster lacks, and has moved them to its trash instead of deleting them. They may be the only copy.
        The alert also fires for possible-loss, rollback and unknown-objects.
        """,
        """
        `actorbroker alarms list` names the kind. For this one, find the entries in `actorbroker trash list`, and copy each to a topic
        with `actorbroker trash restore ID --as NEW`. `actorbroker alarms accept ID` ends the alarm and keeps the records, until
        `actorbroker trash purge ID` destroys them.
        """)
    { Alerts = ["BrokerDataSetAside"] };

    public static readonly CheckDefinition Rollback = new(
        AlarmKinds.Rollback, Problem, "data-is-missing.md#going-back-in-time",
        """
        The cluster has gone back in time, usually because its volumes were restored from snapshots. Retention, compaction and uploads
        are suspended, so the newer records in the object store are safe, but the disks fill.
        """,
        """
        To get the newer state, start the nodes on their newer volumes, or run `actorbroker cluster restore` on an empty cluster. To
        continue from the older state, check the topics' settings and the ACLs, copy the object store if you may need it, and run
        `actorbroker trash purge --kind rollback`. That gives up the store's newer records for good.
        """);

    public static readonly CheckDefinition UnknownObjects = new(
        AlarmKinds.UnknownObjects, Warning, "data-is-missing.md#data-that-is-set-aside",
        """
        The object store holds a topic that the cluster does not know, usually after a rollback. The objects are kept, and may be the
        only copy.
        """,
        """
        To read them, run `actorbroker cluster restore` on an empty cluster with a copy of the store from before the rollback.
        `actorbroker alarms accept ID` ends the alarm and keeps the objects, until `actorbroker trash purge --kind unknown-objects`
        destroys them.
        """);

    public static readonly CheckDefinition RestoreUnfinished = new(
        TrashNames.RestoreUnfinished, Warning, "data-is-missing.md#copy-from-the-trash",
        "A copy from the trash is incomplete, so its topic is read-only. The entry is kept until the copy ends.",
        """
        Unless the restore is still running, either give it up by deleting the new topic, or continue it with `actorbroker trash restore ID
        --as TOPIC`.
        """);

    public static readonly CheckDefinition ObjectStoreFailing = new(
        "object-store", Problem, "object-storage.md#when-the-store-fails",
        """
        A node cannot write to the object store. It keeps the records on its disk, which fills, and a restore from the store would lack
        them.
        """,
        """
        Repair the store, its credentials or `broker.object-store`, according to the error that `actorbroker doctor` shows. The uploads then
        catch up by themselves.
        """)
    { Alerts = ["BrokerUploadsLag"] };

    public static readonly CheckDefinition UploadLag = new(
        "upload-lag", Warning, "tiered-storage.md#uploads",
        """
        Uploads are more than five minutes late. The records are on the disks, which fill, and a restore from the store would lack them.
        """,
        "Give the nodes more bandwidth to the store, or limit the producers with a quota. `actorbroker top` shows their traffic.");

    public static readonly CheckDefinition ObjectLost = new(
        "object-lost", Problem, "tiered-storage.md#failures",
        "An object is missing or damaged in the object store, so consumers stop at its records.",
        """
        Put back the object that `actorbroker doctor` names, for example from the bucket's versions; the leader notices that by itself. If
        there is no copy, consumers have to seek past its offsets.
        """)
    { Alerts = ["BrokerObjectLost"] };

    public static readonly CheckDefinition[] All =
    [
        DiskFull, DiskNearlyFull, NoRoom, SlowDisk, HungDisk, StorageError, Damage, DamageRepaired, ScrubOverdue, PossibleLoss, SetAside,
        Rollback, UnknownObjects, RestoreUnfinished, ObjectStoreFailing, UploadLag, ObjectLost,
    ];
}
