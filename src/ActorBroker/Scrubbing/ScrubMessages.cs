using ActorBroker.Messages;

namespace ActorBroker.Scrubbing;

/// <summary>Command: the node serves its partitions, so scrubbing may begin or resume.</summary>
internal sealed record ResumeScrubbing;

/// <summary>Command: queue a pass, unless the node has one with this ID. Answered by <see cref="ScrubDescribed"/>.</summary>
internal sealed record StartScrub(RequestId Id, Guid Pass, string? Topic, long BytesPerSecond, bool DecodesRecords);

/// <summary>Request, answered by <see cref="ScrubDescribed"/>.</summary>
internal sealed record DescribeScrub(RequestId Id, Guid Pass);

/// <summary>Command: cancel all requested passes. Answered by <see cref="ScrubDescribed"/> with the first of them.</summary>
internal sealed record CancelScrubs(RequestId Id);

/// <param name="Pass">Null if the node has no such pass, or has refused it.</param>
internal sealed record ScrubDescribed(RequestId Id, ScrubPass? Pass, string? Refusal = null) : IReply;
