namespace ActorBroker.Backup;

/// <summary>Reads Iceberg's manifests. The tool provides it, so that the other users of this assembly need no table writer.</summary>
internal interface IManifestReader
{
    /// <returns>The URL and the length of each manifest in a manifest list.</returns>
    IEnumerable<(string Url, long Bytes)> ManifestsIn(byte[] list);

    /// <returns>The data files and delete files of a manifest, with the lowest <c>_timestamp</c> of each data file.</returns>
    IEnumerable<(string Url, long Bytes, long? OldestMs)> FilesIn(byte[] manifest);
}
