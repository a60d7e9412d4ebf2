//go:build ignore

// A CSTA router: it greets each caller at a route point, and sends the call to an agent with a
// ticket attached. It keeps nothing across connections, because Holdline offers waiting calls again.
//
//	go run router.go -nodes 10.0.0.1:1040,10.0.0.2:1040,10.0.0.3:1040 -point 6000 -agents 1001,1002
package main

import (
	"encoding/binary"
	"encoding/xml"
	"flag"
	"fmt"
	"hash/crc32"
	"html"
	"io"
	"log"
	"net"
	"strconv"
	"strings"
	"time"
)

var (
	nodes  = flag.String("nodes", "127.0.0.1:1040", "CSTA listeners of the nodes")
	point  = flag.String("point", "6000", "route point")
	agents = flag.String("agents", "1001,1002", "destinations")
	prompt = flag.String("prompt", "welcome", "message to play first")
)

// message has the elements that this router reads.
type message struct {
	XMLName  xml.Name
	Dialogue string `xml:"crossRefIdentifier"`
	Caller   string `xml:"callingDevice>deviceIdentifier"`
	Routed   string `xml:"routedCall>callID"`
	Played   string `xml:"connection>callID"`
}

func main() {
	flag.Parse()
	for list, i := strings.Split(*nodes, ","), 0; ; i++ {
		conn, err := net.DialTimeout("tcp", list[i%len(list)], time.Second)
		if err == nil {
			err = serve(conn)
			conn.Close()
		}
		log.Print("reconnecting: ", err)
		time.Sleep(100 * time.Millisecond)
	}
}

func serve(conn net.Conn) error {
	invoke := 0
	send := func(id int, name, content string) {
		body := fmt.Sprintf(`<%s xmlns="http://www.ecma-international.org/standards/ecma-323/csta/ed4">%s</%[1]s>`, name, content)
		fmt.Fprintf(conn, "%s%04d%s", binary.BigEndian.AppendUint32(nil, uint32(8+len(body))), id, body) // a failure ends the next read
	}
	request := func(name, content string) int {
		invoke = invoke%8000 + 1
		send(invoke+2, name, content)
		return invoke + 2
	}
	waiting := map[string]message{} // RouteRequests, by call
	playing := map[int]string{}     // calls, by the invoke ID of their PlayMessage
	route := func(call string) {
		if m, ok := waiting[call]; ok {
			delete(waiting, call)
			list := strings.Split(*agents, ",")
			agent := list[crc32.ChecksumIEEE([]byte(m.Caller))%uint32(len(list))] // the same one each time
			request("RouteSelect", fmt.Sprintf(`<crossRefIdentifier>%s</crossRefIdentifier><routeSelected>%s</routeSelected>`+
				`<extensions><privateData><private><variable xmlns="urn:holdline" name="TICKET">T%s</variable></private></privateData></extensions>`,
				m.Dialogue, agent, html.EscapeString(m.Caller)))
			log.Printf("call %s from %s goes to %s", call, m.Caller, agent)
		}
	}
	send(1, "MonitorStart", "<monitorObject><deviceObject>"+*point+"</deviceObject></monitorObject>")
	send(2, "RouteRegister", "<routeingDevice>"+*point+"</routeingDevice>")
	for {
		id, m, err := receive(conn)
		if err != nil {
			return err
		}
		switch name := m.XMLName.Local; {
		case name == "SystemStatus":
			send(id, "SystemStatusResponse", "")
		case name == "RouteRegisterResponse":
			log.Print("registered")
		case name == "CSTAErrorCode" && id <= 2, name == "RouteRegisterAbort", name == "MonitorStop":
			return fmt.Errorf("not registered: %s", name)
		case name == "RouteRequest":
			waiting[m.Routed] = m
			playing[request("PlayMessage", fmt.Sprintf("<messageToBePlayed>%s</messageToBePlayed><overConnection><callID>%s</callID>"+
				"<deviceID>%s</deviceID></overConnection>", *prompt, m.Routed, *point))] = m.Routed
		case name == "StopEvent":
			route(m.Played)
		case name == "RouteEnd":
			for call, asked := range waiting {
				if asked.Dialogue == m.Dialogue {
					delete(waiting, call)
				}
			}
		case name == "CSTAErrorCode": // the greeting failed, and the caller should not wait for it
			route(playing[id])
		}
		delete(playing, id)
	}
}

// receive reads a frame: 2 zero bytes, its length in 2 bytes, 4 digits of invoke ID, and XML.
func receive(conn net.Conn) (invoke int, m message, err error) {
	head := make([]byte, 8)
	if _, err = io.ReadFull(conn, head); err != nil {
		return 0, m, err
	}
	body := make([]byte, max(int(binary.BigEndian.Uint16(head[2:]))-8, 0))
	if _, err = io.ReadFull(conn, body); err != nil {
		return 0, m, err
	}
	invoke, _ = strconv.Atoi(string(head[4:]))
	return invoke, m, xml.Unmarshal(body, &m)
}
