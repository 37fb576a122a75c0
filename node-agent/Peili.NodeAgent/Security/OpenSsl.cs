using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Peili.NodeAgent.Security;

/// <summary>What <see cref="TlsSession"/> needs of OpenSSL. .NET has loaded the library already; names and constants are those of its headers.</summary>
internal static unsafe partial class OpenSsl
{
    // SSL_ERROR_
    public const int WantRead = 2;
    public const int ZeroReturn = 6;

    // SSL_CTRL_
    public const int Mode = 33;
    public const int SessionCache = 44;
    public const int ChainCertificate = 89;
    public const int MinimumProtocol = 123;
    public const int MaximumProtocol = 124;

    public const int Tls13 = 0x304;

    /// <summary>SSL_MODE_RELEASE_BUFFERS: a connection that waits holds no memory. (SSL_free_buffers may free what is still needed, before OpenSSL 3.0.14.)</summary>
    public const int ReleaseBuffers = 0x10;

    /// <summary>SSL_VERIFY_PEER and SSL_VERIFY_FAIL_IF_NO_PEER_CERT.</summary>
    public const int Both = 3;

    /// <summary>X509_V_ERR_CERT_REJECTED.</summary>
    public const int Rejected = 28;

    /// <summary>SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE.</summary>
    public const int NoCertificate = 199;

    /// <summary>BIO_TYPE_SOURCE_SINK.</summary>
    public const int SourceAndSink = 0x400;

    /// <summary>BIO_CTRL_FLUSH.</summary>
    public const int Flush = 11;

    /// <summary>BIO_FLAGS_READ and BIO_FLAGS_SHOULD_RETRY.</summary>
    public const int ReadAgain = 9;

    private const string Library = "openssl";

    static OpenSsl() => NativeLibrary.SetDllImportResolver(
        typeof(OpenSsl).Assembly, static (name, _, _) => name == Library ? NativeLibrary.Load(FileOf(SafeEvpPKeyHandle.OpenSslVersion)) : 0);

    /// <summary>The same file that .NET has taken, by the version that it says.</summary>
    internal static string FileOf(long version) => (version >> 28) is var major and > 1 ? $"libssl.so.{major}" : "libssl.so.1.1";

    /// <summary>Why the last call on this thread failed.</summary>
    public static string Reason() =>
        LastError() is var error and not 0 && Marshal.PtrToStringUTF8(TextOf(error)) is { } text ? text : "TLS failed";

    /// <summary>What was made; a call under null would end the process.</summary>
    /// <exception cref="CryptographicException">Nothing was: mostly for want of memory.</exception>
    public static nint Made(nint made) => made != 0 ? made : throw new CryptographicException(Reason());

    /// <summary>Whether it was for this reason.</summary>
    public static bool IsLast(int reason) => (LastError() & 0xFFF) == (nuint)reason;

    [LibraryImport(Library, EntryPoint = "TLS_method")]
    public static partial nint AnyMethod();

    [LibraryImport(Library, EntryPoint = "SSL_CTX_new")]
    public static partial nint NewContext(nint method);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_free")]
    public static partial void FreeContext(nint context);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_ctrl")]
    public static partial nint Control(TlsContext context, int command, nint number, nint pointer);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_set_num_tickets")]
    public static partial int SetTickets(TlsContext context, nuint count);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_use_certificate")]
    public static partial int UseCertificate(TlsContext context, nint certificate);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_use_PrivateKey")]
    public static partial int UseKey(TlsContext context, SafeEvpPKeyHandle key);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_set_verify")]
    public static partial void SetVerification(TlsContext context, int mode, nint callback);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_set_cert_verify_callback")]
    public static partial void SetJudge(TlsContext context, delegate* unmanaged<nint, nint, int> callback, nint argument);

    [LibraryImport(Library, EntryPoint = "X509_STORE_CTX_get0_cert")]
    public static partial nint CertificateOf(nint store);

    [LibraryImport(Library, EntryPoint = "X509_STORE_CTX_get0_untrusted")]
    public static partial nint OthersOf(nint store);

    [LibraryImport(Library, EntryPoint = "X509_STORE_CTX_set_error")]
    public static partial void SetError(nint store, int error);

    [LibraryImport(Library, EntryPoint = "OPENSSL_sk_num")]
    public static partial int CountOf(nint stack);

    [LibraryImport(Library, EntryPoint = "OPENSSL_sk_value")]
    public static partial nint ItemOf(nint stack, int index);

    [LibraryImport(Library, EntryPoint = "SSL_new")]
    public static partial nint NewSession(TlsContext context);

    [LibraryImport(Library, EntryPoint = "SSL_free")]
    public static partial void FreeSession(nint session);

    [LibraryImport(Library, EntryPoint = "SSL_set_connect_state")]
    public static partial void BeClient(TlsSession session);

    [LibraryImport(Library, EntryPoint = "SSL_set_accept_state")]
    public static partial void BeServer(TlsSession session);

    [LibraryImport(Library, EntryPoint = "SSL_set_bio")]
    public static partial void SetEnds(TlsSession session, nint input, nint output);

    [LibraryImport(Library, EntryPoint = "SSL_do_handshake")]
    public static partial int ShakeHands(TlsSession session);

    [LibraryImport(Library, EntryPoint = "SSL_read")]
    public static partial int Read(TlsSession session, byte* buffer, int length);

    [LibraryImport(Library, EntryPoint = "SSL_peek")]
    public static partial int Peek(TlsSession session, byte* buffer, int length);

    [LibraryImport(Library, EntryPoint = "SSL_write")]
    public static partial int Write(TlsSession session, byte* buffer, int length);

    [LibraryImport(Library, EntryPoint = "SSL_get_error")]
    public static partial int ErrorOf(TlsSession session, int result);

    [LibraryImport(Library, EntryPoint = "BIO_meth_new", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint NewMethod(int type, string name);

    [LibraryImport(Library, EntryPoint = "BIO_meth_set_read")]
    public static partial int SetRead(nint method, delegate* unmanaged<nint, byte*, int, int> read);

    [LibraryImport(Library, EntryPoint = "BIO_meth_set_write")]
    public static partial int SetWrite(nint method, delegate* unmanaged<nint, byte*, int, int> write);

    [LibraryImport(Library, EntryPoint = "BIO_meth_set_ctrl")]
    public static partial int SetControl(nint method, delegate* unmanaged<nint, int, nint, nint, nint> control);

    [LibraryImport(Library, EntryPoint = "BIO_new")]
    public static partial nint NewWire(nint method);

    [LibraryImport(Library, EntryPoint = "BIO_set_init")]
    public static partial void SetReady(nint wire, int isReady);

    [LibraryImport(Library, EntryPoint = "BIO_set_data")]
    public static partial void SetData(nint wire, nint data);

    [LibraryImport(Library, EntryPoint = "BIO_get_data")]
    public static partial nint DataOf(nint wire);

    [LibraryImport(Library, EntryPoint = "BIO_set_flags")]
    public static partial void SetFlags(nint wire, int flags);

    [LibraryImport(Library, EntryPoint = "BIO_clear_flags")]
    public static partial void ClearFlags(nint wire, int flags);

    [LibraryImport(Library, EntryPoint = "ERR_clear_error")]
    public static partial void ClearErrors();

    [LibraryImport(Library, EntryPoint = "ERR_peek_last_error")]
    public static partial nuint LastError();

    [LibraryImport(Library, EntryPoint = "ERR_reason_error_string")]
    public static partial nint TextOf(nuint error);
}
