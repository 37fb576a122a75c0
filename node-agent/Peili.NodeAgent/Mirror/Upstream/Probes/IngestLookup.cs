using Peili.Containerd.Ingests;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>Returns containerd's ingest of a blob, or null if there is none.</summary>
internal delegate GrowingBlob? IngestLookup(Digest digest);
