// The program of a pipe pod, for Linux on arm64. It does the same as pipe-amd64.s, which describes it.

        .set READ, 63
        .set WRITE, 64
        .set PPOLL, 73
        .set EXIT, 93
        .set SOCKET, 198
        .set CONNECT, 203
        .set SHUTDOWN, 210
        .set CLONE, 220
        .set AF_UNIX, 1
        .set SOCK_STREAM, 1
        .set SHUT_WR, 1
        .set SIGCHLD, 17
        .set ADDRESS_SIZE, 18
        .set BUFFER_SIZE, 65536

        // x19: the socket. x20, x21: the descriptors to read and to write. x22: the result. The buffer is on the stack.
        .globl _start
_start: ldr     x0, [sp]                        // argc
        cmp     x0, #1
        b.ne    open
idle:   mov     x0, #0                          // arm64 has no pause, so poll no descriptor, without a timeout
        mov     x1, #0
        mov     x2, #0
        mov     x3, #0
        mov     x8, #PPOLL
        svc     #0
        b       idle

open:   mov     x0, #AF_UNIX
        mov     x1, #SOCK_STREAM
        mov     x2, #0
        mov     x8, #SOCKET
        svc     #0
        mov     x19, x0
        tbnz    x0, #63, done                   // a negative result is an error
        adr     x1, address
        mov     x2, #ADDRESS_SIZE
        mov     x8, #CONNECT
        svc     #0
        tbnz    x0, #63, done

        sub     sp, sp, #BUFFER_SIZE
        mov     x0, #SIGCHLD                    // clone with these arguments is fork
        mov     x1, #0
        mov     x8, #CLONE
        svc     #0
        tbnz    x0, #63, done
        mov     x20, x19                        // the parent copies from the socket to standard output
        mov     x21, #1
        cbnz    x0, read
        mov     x20, #0                         // the child copies from standard input to the socket
        mov     x21, x19

read:   mov     x0, x20
        mov     x1, sp
        mov     x2, #BUFFER_SIZE
        mov     x8, #READ
        svc     #0
        cmp     x0, #0
        b.le    done
        mov     x2, x0
write:  mov     x0, x21
        mov     x8, #WRITE
        svc     #0
        tbnz    x0, #63, done
        add     x1, x1, x0
        subs    x2, x2, x0
        b.ne    write
        b       read

done:   mov     x22, x0
        mov     x0, x19
        mov     x1, #SHUT_WR
        mov     x8, #SHUTDOWN
        svc     #0
        neg     x0, x22
        mov     x8, #EXIT
        svc     #0

address:                                        // struct sockaddr_un
        .short  AF_UNIX
        .asciz  "containerd.sock"
