namespace ActorBroker.Testing;

/// <summary>Which unflushed writes a crash loses.</summary>
public enum CrashKind
{
    /// <summary>The process was killed: the operating system still has everything.</summary>
    LoseNothing,

    /// <summary>Power loss before anything reached the disk.</summary>
    LoseUnflushed,

    /// <summary>Power loss: a prefix of each file's writes and of each folder's changes survives. The last write may be torn.</summary>
    TearWrites,

    /// <summary>Power loss: each sector survives or not, in no order; file lengths are anything between old and new.</summary>
    LoseSectors,
}
