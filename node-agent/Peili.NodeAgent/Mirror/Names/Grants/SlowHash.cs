namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Hashes a secret so slowly that it cannot be guessed cheaply.</summary>
internal delegate Task<byte[]> SlowHash(string secret, string salt);
